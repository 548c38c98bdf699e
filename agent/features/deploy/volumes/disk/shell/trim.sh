# shellcheck shell=sh
# btrfs frees deleted snapshots in the background, discards minutes later, and forgets its pending discards at a reboot.
pool=$1
require_mounted "$pool"
btrfs filesystem sync "$pool"
timeout 120 btrfs subvolume sync "$pool" >/dev/null || true
btrfs filesystem sync "$pool"
case $(findmnt -nvo SOURCE "$pool") in
  # Some file systems cannot punch holes into the image.
  /dev/loop*) fstrim --quiet-unsupported --minimum 256K "$pool" ;;
esac
