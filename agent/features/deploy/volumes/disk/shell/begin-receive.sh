# shellcheck shell=sh
# Marks a transfer, so that load.sh can undo it. The marker is a link, which a power cut cannot leave without its text.
# The remaining arguments continue the list of earlier snapshots. Each fits into a link.
copy=$1 id=$2 earlier=$3
shift 3
cd "$copy" || exit
if [ -d "snapshots/$id" ]; then
  btrfs subvolume snapshot -r "snapshots/$id" "replaced-$id" >/dev/null
  drop "snapshots/$id"
fi
while [ $# -gt 0 ]; do
  ln -sfT "$1" "partial/.more-$#"
  shift
done
ln -sT "$earlier" "partial/$id"
