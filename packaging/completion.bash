# Completion of pg_haops for bash. Commands, subcommands and options are those that the program's help shows.
_pg_haops()
{
	local word=${COMP_WORDS[COMP_CWORD]} offers

	if [ "$COMP_CWORD" -eq 1 ] || [ "${COMP_WORDS[1]}" = help ]; then
		offers=$("$1" --help | sed -n 's/^  \([a-z-]*\)  .*/\1/p')
	elif [[ $word == -* ]]; then
		offers=$("$1" help "${COMP_WORDS[1]}" 2>/dev/null | sed -n 's/^  \(--[a-z-]*\).*/\1/p')
	elif [ "$COMP_CWORD" -eq 2 ]; then
		offers=$("$1" help "${COMP_WORDS[1]}" 2>/dev/null | sed -n 's/^  \([a-z][a-z]*\) .*/\1/p' | sort -u)
	elif [ "$COMP_CWORD" -eq 3 ] && [[ ${COMP_WORDS[1]}/${COMP_WORDS[2]} =~ ^config/(hba|ident)$ ]]; then
		offers=$("$1" help config | sed -n 's/^  hba \([a-z]*\).*/\1/p')
	fi
	mapfile -t COMPREPLY < <(compgen -W "$offers" -- "$word")
}
complete -o default -F _pg_haops pg_haops
