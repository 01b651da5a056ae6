#
# The helpers of demo/story: they print, check and wait, and play the client and the service manager.
# Every function works in the demo's directory, where node nK has the data directory nK and the port PORT + K.
#
# shellcheck shell=bash

# ---- Printing ----

step=0

headline()
{
	step=$((step + 1))
	printf '\n%d. %s\n\n' "$step" "$1"
}

# This filter breaks long lines at a space, so that the output fits 120 columns.
indent()
{
	sed -E -e 's/ +$//' -e '/^.{118}/ s/(.{1,110})( +|$)/\1\n    /g' -e 's/\n +$//' | sed 's/^./   &/'
}

say()
{
	echo "$*" | indent
}

# This function prints a command as a user would type it. A long command continues before an option.
print_command()
{
	local word line='$'

	for word; do
		[[ $word != *' '* ]] || word="'$word'"
		if [[ $word == --* && ${#line} -gt 72 ]]; then
			say "$line \\"
			line='     '
		fi
		line+=" $word"
	done
	say "$line"
}

run()
{
	print_command "$@"
	"$@" 2>&1 | indent || fail "$1 $2 returned status $?"
}

# ---- Checking and waiting ----

fail()
{
	echo "demo: step $step failed: $*" | fold -s -w 120 >&2
	exit 1
}

# Usage: expect WHAT ACTUAL EXPECTED
expect()
{
	[ "$2" = "$3" ] || fail "$1: expected \"$3\", but got \"$2\""
}

# Usage: wait_until WHAT COMMAND...
wait_until()
{
	local what=$1 deadline=$((SECONDS + 120))

	shift
	until "$@" >>waits.log 2>&1; do
		[ "$SECONDS" -lt "$deadline" ] || fail "timed out waiting until $what"
		sleep 0.2
	done
}

# Usage: elapsed FROM [TO]; both are seconds since 1970.
elapsed()
{
	awk -v from="$1" -v to="${2:-$EPOCHREALTIME}" 'BEGIN { printf "%.2f s", to - from }'
}

# ---- SQL ----

port_of()
{
	echo $((PORT + ${1#n}))
}

# Usage: sql NODE STATEMENT; it prints the bare values.
sql()
{
	psql -XAtq -v ON_ERROR_STOP=1 -p "$(port_of "$1")" -c "$2"
}

has_rows()
{
	[ -n "$(sql "$1" "$2")" ]
}

# Usage: show NODE QUERY [TEXT]; it prints the query and its table, which must have a row that contains TEXT.
show()
{
	local table

	say "$PGDATABASE=# $2;"
	table=$(psql -Xq -P footer=off -p "$(port_of "$1")" -c "$2")
	printf '%s\n\n' "$table" | indent
	[[ $table == *$'\n'*$'\n'*"${3:-}"* ]] || fail "the query returned no row${3:+ with \"$3\"}"
}

# ---- Processes ----

# Usage: background LOG COMMAND...; the command gets a process group of its own, whose number is in $!.
background()
{
	set -m
	"${@:2}" </dev/null >>"$1" 2>&1 &
	set +m
	disown
}

run_in_background()
{
	print_command "${@:2}" '&'
	background "$@"
}

postmaster_of()
{
	head -n 1 "$1/postmaster.pid"
}

# This function prints a process and all its descendants.
process_tree()
{
	local child

	echo "$1"
	for child in $(pgrep -P "$1" || true); do
		process_tree "$child"
	done
}

# This function stops all processes of a server. It sets `processes`, and `frozen` to the time of the first signal.
# The second pass catches the processes that started during the first.
freeze()
{
	for _ in 1 2; do
		mapfile -t processes < <(process_tree "$(postmaster_of "$1")")
		frozen=${frozen:-$EPOCHREALTIME}
		kill -STOP "${processes[@]}" 2>/dev/null
	done
}

# This loop does what systemd does in production: it restarts a server that was killed, but not one that was stopped.
# A stopped server has removed its postmaster.pid. The loop ends when the demo is removed.
service_manager()
{
	local file pid

	while [ -d "$PWD" ]; do
		for file in n?/postmaster.pid; do
			if read -r pid <"$file" && [[ $pid == [1-9]* && ! -e /proc/$pid ]]; then
				pg_ctl start -D "${file%/*}" -l "${file%/*}.log" -t 10 || true
			fi
		done 2>/dev/null
		sleep 0.1
	done
}

# ---- The client ----

# The client inserts a row every 5 ms whenever this node accepts writes. Each node has its own client, so that two
# nodes that accept writes at once would be noticed. psql prints a row only after the commit, and each becomes a line
# of the file "acknowledged": the time of the acknowledgement, the node, the row's id, and the start of the transaction.
client()
{
	local server row

	server="port=$(port_of "$1") application_name=client target_session_attrs=read-write"
	while [ -d "$PWD" ]; do
		psql -XAtq -F ' ' -d "$server" <<<'INSERT INTO payments DEFAULT VALUES RETURNING id, started \watch 0.005' ||
			true
		sleep 0.05
	done | while read -r row; do
		[ -z "$row" ] || echo "$EPOCHREALTIME $1 $row" >>acknowledged
	done
}

# This function prints the node that has acknowledged the newest row.
primary()
{
	tail -n 1 acknowledged | cut -d ' ' -f 2
}

# Usage: first_row_elsewhere NODE TIME; it prints the time and the node of the first row since TIME on another node.
first_row_elsewhere()
{
	awk -v old="$1" -v since="$2" '$1 > since && $2 != old { print $1, $2; found = 1; exit } END { exit !found }' \
		acknowledged
}

# Usage: has_written COUNT TIME; it succeeds if that many rows have been acknowledged since TIME.
has_written()
{
	awk -v wanted="$1" -v since="$2" '$1 > since { count++ } END { exit count < wanted }' acknowledged
}

# This function compares the client's list with the table on a node. The list is read first, because it still grows.
check_no_row_is_missing()
{
	local missing

	head -n "$(wc -l <acknowledged)" acknowledged | cut -d ' ' -f 3 | sort >ids.client
	sql "$1" 'SELECT id FROM payments' | sort >ids.server
	missing=$(comm -23 ids.client ids.server | wc -l)
	say "Rows acknowledged so far: $(wc -l <ids.client). Missing on $1: $missing."
	[ -s ids.client ] || fail 'the client has written no rows'
	expect 'missing rows' "$missing" 0
}

# This function waits until both standbys stream from a node, and another failover would work at once. A member that
# has just started may not vote for one election timeout, and `status --wait` waits for that too.
wait_until_ready()
{
	wait_until "two standbys stream from $1" has_rows "$1" \
		"SELECT 1 FROM pg_stat_replication WHERE application_name ~ 'n[123]$' AND state = 'streaming' OFFSET 1"
	wait_until 'the cluster is ready for a failover' pg_haops status --wait 60 --data "$1"
}
