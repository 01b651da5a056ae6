# shellcheck shell=bash
#
# Simulated machines with a real systemd, on a network that has no route out. The caller sets the array `address`, and
# passes its own arguments to `run_machines` at its end. That calls its function `story` inside the new namespaces.
#
# shellcheck disable=SC2154
. test/machines/systemd.sh

declare -A init
passed=0

die()
{
	echo "${0##*/}: FAILED: $*" >&2
	exit 1
}

on()
{
	timeout 180 nsenter -t "${init[$1]}" --all --root --wd \
		env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 bash -ec "cd /srv; $2" </dev/null 2>&1
}

check()
{
	local output

	output=$(on "$2" "$3") || die "$1: $output"
	echo "ok: $1"
	passed=$((passed + 1))
}

# Usage: retry COMMAND...; this function repeats it for up to 90 seconds.
retry()
{
	local deadline=$((SECONDS + 90))

	until "$@" &>/dev/null || ((SECONDS > deadline)); do sleep 0.2; done
	((SECONDS <= deadline))
}

await()
{
	retry on "$2" "$3" || die "$1: $(on "$2" "$3")"
	check "$1" "$2" true
}

has_booted()
{
	init[$1]=$(pgrep -P "$2") && on "$1" 'test -S /run/systemd/private'
}

is_dark()
{
	[ -z "$(find "$group" -name cgroup.procs -exec cat {} +)" ]
}

types()
{
	echo "$1# $2"
	on "$1" "$2" | tee "$place/output" || die "$2"
}

power_on()
{
	local name

	for name; do
		mkdir -p "$group/$name$((++boots))"
		(
			echo 0 >"$group/$name$boots/cgroup.procs"
			exec nsenter --net="$place/$name/net" unshare --mount --pid --ipc --uts --cgroup --fork --kill-child \
				"test/machines/${0##*/}" --boot "$place/$name/root" "$name"
		) &>>"$place/$name/console" &
		disown
		retry has_booted "$name" $! || die "$name does not boot"
	done
}

cut_power()
{
	kill -KILL "${init[@]}"
	retry is_dark || die "processes have outlived the power cut"
}

make_system()
{
	local root=$place/$1/root wanted

	mount_overlay "$place/$1"
	od -An -N16 -tx1 /dev/urandom | tr -d ' ' >"$root/etc/machine-id"
	echo "$1" >"$root/etc/hostname"
	echo "127.0.0.1 localhost $1" >"$root/etc/hosts"
	wanted=$root/etc/systemd/system/multi-user.target.wants
	mkdir -p "$wanted"
	ln -s /lib/systemd/system/{systemd-journald,postgresql}.service "$wanted"
}

make_machines()
{
	local name

	ip link add br0 up type bridge
	for name in "${!address[@]}"; do
		make_system "$name"
		touch "$place/$name/net"
		unshare --net="$place/$name/net" ip link set lo up
		ip link add "$name" up master br0 type veth peer name eth0 netns "$place/$name/net"
		nsenter --net="$place/$name/net" ip -batch - <<<"link set eth0 up
			address add ${address[$name]}/24 dev eth0"
	done
}

finish()
{
	local status=$? name

	for name in "${!init[@]}"; do
		((status == 0)) || on "$name" "tail -n 25 ${log:-}; journalctl -n 25 --no-pager" || true
	done
	echo "${0##*/}: $passed passed, $((status != 0)) failed"
}

run_machines()
{
	local obstacle

	case ${1:-} in
		--boot)
			hostname "$3"
			mount_volatile "$2"
			exec_systemd "$2" multi-user.target
			;;
		--inside)
			place=$2 group=$3 boots=0
			trap finish EXIT
			mount -t tmpfs -o mode=755 place "$place"
			make_machines
			story "${@:4}"
			;;
		*)
			obstacle=$(test/machines/systemd --possible)
			[ -z "$obstacle" ] || die "$obstacle"
			place=$(mktemp -d) group=$(make_cgroup)
			trap 'find "$group" -depth -type d -delete; rmdir "$place"' EXIT
			timeout --foreground -s KILL 15m unshare --mount --net --pid --fork --kill-child --mount-proc \
				"test/machines/${0##*/}" --inside "$place" "$group" "$@" </dev/null
			;;
	esac
}
