# shellcheck shell=sh
# tar exits with 0 if its input ends between two files or inside a header. Only `--block-number` tells whether it reached
# the end marker, where it may stop reading. The remaining arguments are options of tar.
path=$1
shift
end=$(LC_ALL=C tar "$@" --block-number -xp -f - -C "$path")
cat >/dev/null
case $end in
  'block 0:'*) fail 'it is empty' ;;
  *'Block of NULs'*) sync -f "$path" ;;
  *) fail 'it is incomplete, as after an interrupted copy' ;;
esac
