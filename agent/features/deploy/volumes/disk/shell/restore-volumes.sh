# shellcheck shell=sh
# The remaining arguments are the volumes. Each keeps its folder, so that it never counts as lost. The copies share all data.
copy=$1 live=$2 id=$3
shift 3
cd "$copy" || exit
is_folder "snapshots/$id" || fail "the snapshot $id is not there"
for volume; do
  is_folder "snapshots/$id/$volume" || continue
  is_folder "$live/$volume" || fail "the volume $volume is not there"
  find "$live/$volume" -mindepth 1 -delete
  cp -aT --reflink=auto "snapshots/$id/$volume" "$live/$volume"
done
btrfs filesystem sync . >/dev/null
