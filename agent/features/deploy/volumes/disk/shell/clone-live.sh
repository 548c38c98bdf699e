# shellcheck shell=sh
# The remaining arguments are the volumes. One that the base lacks is as in the newest snapshot.
copy=$1 live=$2 base=$3 newest=$4 staging=$5
shift 5
cd "$copy" || exit
drop clone
btrfs subvolume snapshot "snapshots/$base" clone >/dev/null
rm -rf "clone/$staging"
for volume; do
  if [ ! -e "clone/$volume" ] && [ -d "snapshots/$newest/$volume" ]; then
    cp -a --reflink=auto "snapshots/$newest/$volume" clone/
  fi
done
btrfs filesystem sync .
mv -T clone "$live"
btrfs filesystem sync .
