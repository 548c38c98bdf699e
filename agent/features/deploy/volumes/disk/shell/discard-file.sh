# shellcheck shell=sh
volume=$1 id=$2
enter_uploads "$volume"
rm -f "./$id"
