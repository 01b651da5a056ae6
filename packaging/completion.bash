# Completion of pg_haops for bash. Commands and options are those that the program's help shows.
_pg_haops()
{
	local word=${COMP_WORDS[COMP_CWORD]} offers

	if [ "$COMP_CWORD" -eq 1 ] || [ "${COMP_WORDS[1]}" = help ]; then
		offers=$("$1" --help | sed -n 's/^  \([a-z-]*\)  .*/\1/p')
	elif [[ $word == -* ]]; then
		offers=$("$1" help "${COMP_WORDS[1]}" 2>/dev/null | sed -n 's/^  \(--[a-z-]*\).*/\1/p')
	elif [ "$COMP_CWORD" -eq 2 ] && [ "${COMP_WORDS[1]}" = config ]; then
		offers='show diff'
	fi
	mapfile -t COMPREPLY < <(compgen -W "$offers" -- "$word")
}
complete -o default -F _pg_haops pg_haops
