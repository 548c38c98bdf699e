# shellcheck shell=sh
# With a length and a hash, it prints only what follows that start of the file.
volume=$1 entry=$2 length=$3 hash=$4
enter_parent "$volume" "$entry"
open_file
[ -z "$length" ] || [ "$(head -c "$length" <&3 | sha256sum)" = "$hash  -" ] || fail 'it differs from its copy'
exec cat <&3
