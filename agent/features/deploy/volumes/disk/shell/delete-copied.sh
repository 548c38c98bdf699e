# shellcheck shell=sh disable=SC2154 # enter_parent sets name
volume=$1 entry=$2 hash=$3
enter_parent "$volume" "$entry"
open_file
signs() { stat -c '%i %s %z' "$@"; }
before=$(signs -L "/proc/$$/fd/3")
[ "$(sha256sum <&3)" = "$hash  -" ] || fail 'it differs from its copy'
exec 3<&-
# A recorder that has paused would go on writing into the deleted file. With -samefile, find would open the file itself.
if find -L /proc/[0-9]*/fd -maxdepth 1 -inum "${before%% *}" -printf '%D\n' 2>/dev/null | grep -qx "$(stat -c %d "$name")"; then
  fail 'a program has it open'
fi
[ "$(signs "$name")" = "$before" ] || fail 'it differs from its copy'
rm "$name"
sync .
