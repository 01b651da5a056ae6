# shellcheck shell=bash
#
# Boots this machine's systemd on an overlay of its root file system. The caller has made new namespaces.
# The system sees no disks, and the kernel's settings read-only. None of this machine's services is started.
#

# Usage: mount_overlay FOLDER; FOLDER/root becomes a system that has no service and no server.
mount_overlay()
{
	local root=$1/root

	mkdir -p "$1"/{upper,work,root}
	mount -t overlay overlay -o "lowerdir=/,upperdir=$1/upper,workdir=$1/work" "$root"
	rm -f "$root/var/lib/man-db/auto-update" # or each installation would index all manual pages again
	rm -rf --one-file-system "$root"/{etc/{systemd/system,postgresql}/*,var/lib/{postgresql/*,pg_haops}} \
		"$root"/lib/systemd/system/*.target.wants "$root"/usr/sbin/policy-rc.d
	find "$root/lib/systemd/system-generators" -mindepth 1 ! -name postgresql-generator -delete
}

# Usage: mount_volatile ROOT; these file systems are new at each boot.
mount_volatile()
{
	local root=$1 folder device

	for folder in dev dev/shm run tmp; do
		mkdir -p "$root/$folder"
		mount -t tmpfs -o mode=755 empty "$root/$folder"
	done
	chmod 1777 "$root"/{tmp,dev/shm}
	for device in null zero random urandom; do
		cp -a "/dev/$device" "$root/dev"
	done
	mount -t proc proc "$root/proc"
	mount --bind -o ro "$root/proc/sys" "$root/proc/sys"
	mount -t sysfs -o ro sysfs "$root/sys"
	mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup"
}

# Usage: exec_systemd ROOT UNIT
exec_systemd()
{
	cd "$1" || exit
	pivot_root . mnt
	umount -l /mnt
	exec env -i container=pg_haops setpriv --bounding-set -sys_module,-sys_time,-sys_boot,-sys_rawio,-mknod,-syslog \
		/lib/systemd/systemd --unit="$2"
}

# This function creates a control group below the caller's, and prints its path.
make_cgroup()
{
	local group

	group=$(findmnt -nf -t cgroup2 -o TARGET)$(sed -n 's/^0:://p' /proc/self/cgroup)/pg_haops-$$
	mkdir "$group" && echo "$group"
}
