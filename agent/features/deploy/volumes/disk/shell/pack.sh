# shellcheck shell=sh
# The remaining arguments are options of tar.
volume=$1 entry=$2
shift 2
is_folder "$volume" || fail 'the volume is not there'
exec tar "$@" --sort=name --no-unquote -c -f - -C "$volume" "$entry"
