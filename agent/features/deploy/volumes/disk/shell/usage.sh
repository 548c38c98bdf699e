# shellcheck shell=sh
# The remaining arguments are folders. Thinning may delete one meanwhile.
copy=$1 seconds=$2
shift 2
cd "$copy" || exit
timeout "$seconds" ionice -c 3 btrfs filesystem du -s --raw "$@" || true
