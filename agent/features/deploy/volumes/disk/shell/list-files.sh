# shellcheck shell=sh disable=SC2154 # enter_parent sets name
volume=$1 entry=$2 depth=$3
enter_parent "$volume" "$entry"
exec find "$name" -maxdepth "$depth" -ignore_readdir_race -printf '%y %s %m %T@ %P\0'
