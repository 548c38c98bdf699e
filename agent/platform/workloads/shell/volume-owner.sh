# shellcheck shell=sh
# Usage: RUNTIME_FOLDER VOLUME...  Hands the volumes to a service's user.
# A dynamic user is chosen at the start, and is the owner of its runtime folder. Root keeps the owners that it finds.
owner=$(stat -Lc %u:%g "$1") || exit
shift
[ "${owner%:*}" != 0 ] || exit 0
for folder; do
  [ "$(stat -Lc %u "$folder")" = "${owner%:*}" ] || chown -hR "$owner" "$folder/" || exit
done
