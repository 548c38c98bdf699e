# shellcheck shell=sh
# Stores standard input beside a volume. Whatever an interrupted upload has left there is deleted after a day.
volume=$1 id=$2 bytes=$3
enter_uploads "$volume"
find . -type f -mtime +0 -delete
dd of="./$id" conv=excl,fsync bs=1M status=none
[ "$(stat -c %s "./$id")" = "$bytes" ] || fail 'it has arrived incomplete'
