# shellcheck shell=sh
path=$1
! is_folder "$path" || echo found
