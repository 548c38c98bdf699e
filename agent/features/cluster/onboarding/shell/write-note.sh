# shellcheck shell=sh
# Usage: FILE [TEXT]. Without a text it removes the file. The owner pulls the card without a shutdown.
if [ $# = 1 ]; then rm -f "$1"; else printf %s "$2" >"$1"; fi
sync -f "${1%/*}"
