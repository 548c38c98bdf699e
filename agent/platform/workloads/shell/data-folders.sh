# shellcheck shell=sh
# Usage: PARENT...  Prints the size in KiB and the path of each folder in them that holds a file.
for parent; do
  for folder in "$parent"/*; do
    if [ -d "$folder" ] && [ -n "$(find "$folder/" ! -type d -print -quit)" ]; then
      du -skH -- "$folder" 2>/dev/null || true
    fi
  done
done
