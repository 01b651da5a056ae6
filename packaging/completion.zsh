#compdef pg_haops
# Completion of pg_haops for zsh. Commands and options are those that the program's help shows.
local -a offers

if (( CURRENT == 2 )) || [[ $words[2] == help ]]; then
	offers=(${(f)"$($words[1] --help | sed -n 's/^  \([a-z-]*\)  *\(.*\)/\1:\2/p')"})
	_describe command offers
elif [[ $PREFIX == -* ]]; then
	compadd -- ${(f)"$($words[1] help $words[2] 2>/dev/null | sed -n 's/^  \(--[a-z-]*\).*/\1/p')"}
elif (( CURRENT == 3 )) && [[ $words[2] == config ]]; then
	compadd show diff
else
	_files
fi
