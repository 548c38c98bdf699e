# shellcheck shell=sh
# du fails if a file disappears meanwhile, but still prints the total.
path=$1
nice timeout 100 du -sxB1 "$path" 2>/dev/null || true
