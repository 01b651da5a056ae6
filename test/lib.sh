#
# What the scripts that test on real servers share. Sourced; the caller has set -euo pipefail and stands in
# the checkout.
#
# PostgreSQL refuses to run as root, and its user may not read the checkout. So a test works in a *place*: a
# folder below TMPDIR with a copy of the checkout (tree), a private PostgreSQL with pg_haops in it (pg) and
# room for data and logs (work), owned by the user who runs the servers. The place goes away at the end, with
# every process that still stands in it.
#
PG_CONFIG=${PG_CONFIG:-pg_config}

# Debian leaves these directories out of an ordinary user's PATH, but tests run programs such as nft and arping.
PATH=$PATH:/usr/sbin:/sbin

die()
{
	echo "${0##*/}: $*" >&2
	exit 1
}

# The user who runs servers: postgres when we are root, else ourselves.
server_user()
{
	if [ "$(id -u)" -ne 0 ]; then
		id -un
	elif id postgres >/dev/null 2>&1; then
		echo postgres
	else
		die "root cannot run PostgreSQL, and there is no user postgres"
	fi
}

as_server_user()
{
	if [ "$(id -u)" -eq 0 ]; then
		runuser -u "$(server_user)" -- "$@"
	elif [ -n "${place_passwd:-}" ]; then
		env LD_PRELOAD=libnss_wrapper.so NSS_WRAPPER_PASSWD="$place_passwd" NSS_WRAPPER_GROUP=/etc/group \
			USER=postgres LOGNAME=postgres "$@"
	else
		"$@"
	fi
}

# The servers' files lie in memory when there is room for them: what waits for disks is no part of the tests.
prefer_memory()
{
	local probe=/dev/shm/pg_haops-$$

	[ -z "${TMPDIR:-}" ] || return 0
	[ "$(df --output=avail -k /dev/shm 2>/dev/null | tail -n 1)" -gt $((10 * 1024 * 1024)) ] 2>/dev/null || return 0
	[ "$(awk '/^MemAvailable/ { print $2 }' /proc/meminfo)" -gt $((12 * 1024 * 1024)) ] || return 0
	printf '#!/bin/sh\n' >"$probe" && chmod +x "$probe" && "$probe" 2>/dev/null && export TMPDIR=/dev/shm
	rm -f "$probe"
}

# The tests expect that their user, and so initdb's superuser, is named postgres. nss_wrapper gives any user that name.
place_rename_user()
{
	[ -z "$(LD_PRELOAD=libnss_wrapper.so env true 2>&1)" ] || die "nss_wrapper is missing; run test/setup servers"
	place_passwd=$place/passwd
	{
		echo "postgres:x:$(id -u):$(id -g)::$place/work:/bin/sh"
		awk -F : -v uid="$(id -u)" '$1 != "postgres" && $3 != uid' /etc/passwd
	} >"$place_passwd"
}

# Makes the place and sets place, bin (PostgreSQL's programs in it) and pgxs_src (PGXS's test drivers).
place_make()
{
	local pgxs

	pgxs=$("$PG_CONFIG" --pgxs)
	pgxs_src=$(cd "${pgxs%/*}/.." && pwd)
	place=$(mktemp -d "${TMPDIR:-/tmp}/pg_haops-$1.XXXXXX")
	trap place_remove EXIT
	trap 'exit 130' INT TERM
	mkdir "$place/tree" "$place/work"
	test/files copy "$place/tree"
	[ ! -d node_modules ] || cp -a node_modules "$place/tree"
	test/private-install "$place/pg" >/dev/null
	bin=$place/pg$("$PG_CONFIG" --bindir)
	if [ "$(id -u)" -eq 0 ]; then
		chown -R "$(server_user):" "$place"
	elif [ "$(id -un)" != postgres ]; then
		place_rename_user
	fi
	chmod 755 "$place"
}

# If place_mark is set, a process belongs to the place only if it has that line in its environment or runs a
# program of the place.
place_owns()
{
	[ -z "${place_mark:-}" ] || [[ $(readlink "$1/exe") == "$place"/* ]] || grep -qszxF "$place_mark" "$1/environ"
}

# Servers and clients of a broken test are known by their working directory, which lies in the place.
#
# Again until none is left: one may have made another while the others were looked at.
place_end_processes()
{
	local cwd process memory id path found=yes

	while [ -n "$found" ]; do
		found=
		while read -r process cwd; do
			[[ $cwd == "$place"/* ]] || continue
			place_owns "$process" || continue

			# A killed server does not free its shared memory.
			memory=$(grep -sE ' (/SYSV|/dev/shm/PostgreSQL[.])' "$process/maps") || true
			kill -KILL "${process#/proc/}" 2>/dev/null || continue
			found=yes
			while read -r _ _ _ _ id path _; do
				case $path in
					/SYSV*) ipcrm -m "$id" 2>/dev/null || true ;;
					/dev/shm/*) rm -f "$path" ;;
				esac
			done <<<"$memory"
		done < <(find /proc/[0-9]*/cwd -maxdepth 0 -printf '%h %l\n' 2>/dev/null)
	done
}

# Nothing interrupts it: whoever presses ctrl-C twice would leave servers behind.
place_remove()
{
	trap '' INT TERM
	cd /
	place_end_processes
	rm -rf "$place"
}

# Keeps what a test left, below build/log: files and folders of the place's work, named by patterns.
place_keep()
{
	local to=$PWD/build/log/$1

	shift
	rm -rf "$to"
	mkdir -p "$to"
	# The patterns are expanded where the files are; no name is split at its blanks.
	(cd "$place/work" && IFS= && shopt -s nullglob && cp -r --parents -- $@ "$to") 2>/dev/null || true
	if [ -n "$(ls -A "$to")" ]; then
		echo "logs are in ${to#"$PWD"/}"
	else
		echo "there are no logs to keep"
	fi
}
