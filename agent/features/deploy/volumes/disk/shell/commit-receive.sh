# shellcheck shell=sh
# The remaining arguments are the other snapshots to keep.
copy=$1 id=$2
shift
cd "$copy" || exit
if ! is_folder "snapshots/$id" || [ "$(btrfs property get -ts "snapshots/$id" ro)" != ro=true ]; then
  fail 'the stream is incomplete'
fi
for kept; do
  is_folder "snapshots/$kept" || fail 'the stream has changed an earlier snapshot'
done
keep_only "$@"
rm -f "partial/$id" partial/.more-*
drop "replaced-$id"
btrfs filesystem sync .
