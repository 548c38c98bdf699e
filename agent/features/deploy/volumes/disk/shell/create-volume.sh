# shellcheck shell=sh
path=$1 seed=$2 staging=$3
! is_folder "$path" || exit 0
mkdir -p "${path%/*}"
rm -rf "$staging"
if is_folder "$seed"; then
  cp -a --reflink=auto "$seed" "$staging"
  echo copied
else
  mkdir -m 755 "$staging"
fi
sync -f "$staging"
mv -T "$staging" "$path"
sync -f "$path"
