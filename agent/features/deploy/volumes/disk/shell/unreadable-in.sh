# shellcheck shell=sh
folder=$1
is_folder "$folder" || exit 0
cd "$folder" || exit
print_all_unreadable
