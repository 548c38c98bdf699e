# shellcheck shell=sh
# The remaining arguments are names in the folder. tar follows no link, and fails if a file is missing or changes meanwhile.
volume=$1 folder=$2
shift 2
enter_parent "$volume" "${folder:+$folder/}$1"
exec tar --format=gnu --numeric-owner --hard-dereference --no-recursion --no-unquote -c -f - -- "$@"
