#
# What prepare, run and clean of the version matrix share: which release has which PostgreSQL, where its
# root folder lies, and how a command runs in it. Sourced; the caller has set -euo pipefail.
#
# PG_HAOPS_MATRIX moves the root folders away from the default; each is a Debian release of some 1 GB.
#
matrix_base=${PG_HAOPS_MATRIX:-/var/tmp/pg_haops-matrix}

die()
{
	echo "test/matrix: $*" >&2
	exit 1
}

# Sets version, suite and root from the version of PostgreSQL on the command line; and extra, the suite that PostgreSQL
# itself comes from when the release does not have it yet.
matrix_choose()
{
	version=${1:-}
	extra=
	case $version in
		17) suite=trixie ;;
		18) suite=forky ;;
		19) suite=sid extra=experimental ;;
		*) die "say which PostgreSQL: 17, 18 or 19" ;;
	esac
	root=$matrix_base/$version
	[ "$(id -u)" -eq 0 ] || die "this needs root, for chroot and for mounting /proc"
}

# The address of the Debian archive in apt's own configuration; not the one for security updates.
configured_mirror()
{
	apt-get indextargets --format '$(SITE)' 'Created-By: Packages' 'Label: Debian' |
		sort | uniq -c | sort -rn | awk 'NR == 1 { print $2 }'
}

find_mirror()
{
	mirror=${PG_HAOPS_MIRROR:-$(configured_mirror)}
	if [ -z "$mirror" ]; then
		"$(dirname "${BASH_SOURCE[0]}")/../setup" lists
		mirror=$(configured_mirror)
	fi
	[ -n "$mirror" ] || die "apt is configured for no Debian mirror here; name one in PG_HAOPS_MIRROR"
}

find_proxy()
{
	local proxy

	proxy=$(apt-config shell p Acquire::http::Proxy | sed "s/^p='\(.*\)'$/\1/")
	if [ -n "$proxy" ] && [ "$proxy" != DIRECT ]; then
		export http_proxy=$proxy
	fi
}

# Unpacks Debian 12's source of PostgreSQL 15 into a new folder, without changing apt's own sources. A second argument
# names an installed package instead, whose exact source then comes from this machine's archives.
fetch_postgres()
(
	apt=(timeout 5m apt-get -qq -o "Dir::Etc::SourceList=$1/sources.list" -o Dir::Etc::SourceParts=-
		-o "Dir::State::Lists=$1/lists" -o "Dir::Cache=$1" -o Acquire::Check-Valid-Until=false)
	rm -rf "$1"
	mkdir -p "$1/lists/partial"
	cd "$1"
	if [ $# -eq 1 ]; then
		package=postgresql-15
		echo "deb-src ${PG_HAOPS_MIRROR:-$(configured_mirror)} bookworm main" >sources.list
	else
		package=$(dpkg-query -W -f '${source:Package}=${source:Version}' "$2")
		apt-get indextargets --format 'deb-src $(REPO_URI) $(RELEASE) main' 'Created-By: Packages' |
			sort -u >sources.list
	fi
	"${apt[@]}" update
	"${apt[@]}" source --download-only "$package"
	tar -x --strip-components=1 --no-same-owner -f postgresql-*.orig.tar.bz2
)

# This function prints the directory in which this machine's GCC is installed, or nothing if it came with the
# distribution.
compiler_prefix()
{
	local parts prefix

	parts=$("${CC:-gcc}" -print-search-dirs | sed -n 's/^install: //p') || die "${CC:-gcc} is not GCC"
	prefix=$(realpath "$parts/../../../..")
	[ "$prefix" = /usr ] || echo "$prefix"
}

# Usage: lend_compiler ROOT; the system in ROOT gets this machine's GCC, which its own release may be too old to have.
# The distribution's GCC is left to test/setup.
lend_compiler()
{
	local gcc prefix name

	prefix=$(compiler_prefix) || exit
	[ -n "$prefix" ] || return 0
	mkdir -p "$1$prefix" "$1/usr/local/bin"
	cp -au "$prefix/." "$1$prefix"

	# The driver finds its parts from its own place, and a wrapper script may add flags, so it keeps its path.
	gcc=$(realpath "$(command -v "${CC:-gcc}")")
	[ -e "$1$gcc" ] || install -D "$gcc" "$1$gcc"
	for name in gcc cc; do
		[ "$gcc" = "/usr/local/bin/$name" ] || ln -sf "$gcc" "$1/usr/local/bin/$name"
	done
}

# One matrix command at a time for each version.
matrix_lock()
{
	mkdir -p "$matrix_base"
	exec 9>"$matrix_base/$version.lock"
	flock -w 1800 9 || die "another test/matrix command holds $version"
}

matrix_mount()
{
	mountpoint -q "$root/proc" || mount -t proc proc "$root/proc"
}

matrix_unmount()
{
	! mountpoint -q "$root/proc" || umount "$root/proc"
}

# Runs a command inside the release, without anything of this machine's environment but a proxy.
matrix_chroot()
{
	env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LC_ALL=C.UTF-8 \
		${http_proxy:+http_proxy="$http_proxy"} chroot "$root" "$@" 9>&-
}

# Ends the processes that still live inside the release: servers that a broken test left behind.
matrix_end_processes()
{
	local link pid

	for link in /proc/[0-9]*/root; do
		if [ "$(readlink "$link" 2>/dev/null)" = "$root" ]; then
			pid=${link#/proc/}
			kill -KILL "${pid%/root}" 2>/dev/null || true
		fi
	done
}
