# shellcheck shell=sh
# Runs confined, and receives one transfer after another. A transfer is a line with the copy, then blocks that each
# follow a line with their length, then the length 0. It prints a line after each, and ends at a failure.

blocks() {
  while read -r length && [ "$length" -gt 0 ]; do
    dd bs=256K count="$length" iflag=count_bytes,fullblock status=none 2>/dev/null || exit
  done
}

# Whatever btrfs leaves unread must not be taken for the next request.
receive() {
  btrfs receive -q --chroot "$1/snapshots" >&2 || exit
  cat >/dev/null
}

while read -r copy; do
  errors=$(blocks | receive "$copy" 2>&1) || fail "$errors"
  echo received
done
