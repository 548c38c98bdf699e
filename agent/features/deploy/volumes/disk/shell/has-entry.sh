# shellcheck shell=sh
volume=$1 entry=$2
is_folder "$volume" || exit 0
cd -P "$volume" || exit 0
# A link on the way to the entry would lead root out of the volume.
[ "$(realpath -m -- "${entry%/*}")" = "$(realpath -ms -- "${entry%/*}")" ] || exit 0
! exists "$entry" || echo found
