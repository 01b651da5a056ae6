#compdef pg_haops
# Completion of pg_haops for zsh. Commands, subcommands and options are those that the program's help shows.
local -a offers

if (( CURRENT == 2 )) || [[ $words[2] == help ]]; then
	offers=(${(f)"$($words[1] --help | sed -n 's/^  \([a-z-]*\)  *\(.*\)/\1:\2/p')"})
	_describe command offers
elif [[ $PREFIX == -* ]]; then
	compadd -- ${(f)"$($words[1] help $words[2] 2>/dev/null | sed -n 's/^  \(--[a-z-]*\).*/\1/p')"}
elif (( CURRENT == 3 )); then
	offers=(${(f)"$($words[1] help $words[2] 2>/dev/null | sed -n 's/^  \([a-z][a-z]*\) .*/\1/p')"})
	compadd -- ${(u)offers} || _files
elif (( CURRENT == 4 )) && [[ $words[2]/$words[3] == config/(hba|ident) ]]; then
	compadd -- ${(f)"$($words[1] help config | sed -n 's/^  hba \([a-z]*\).*/\1/p')"}
else
	_files
fi
