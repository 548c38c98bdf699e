# shellcheck shell=sh
# A running service would keep the failed file system alive in its own mount namespace.
pool=$1
fences=$(systemctl list-units --plain --no-legend 'robonet-fence-*') || true
[ -n "$fences" ] || umount "$pool"
