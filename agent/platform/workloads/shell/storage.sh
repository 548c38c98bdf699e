# shellcheck shell=sh
# Mounts `folder` on Podman's storage, whose path Podman's database fixes. Without a folder, it only unmounts.
storage=$1 folder=$2
# The mount may be of a disk that is gone, and then cannot be examined.
while grep -q " $storage " /proc/self/mountinfo; do umount --lazy "$storage"; done
if [ -n "$folder" ]; then
  [ -d "$folder" ] || mkdir -m 700 "$folder"
  mkdir -p "$storage"
  mount --bind --make-private "$folder" "$storage"
  mount -o remount,bind,exec,suid,dev "$storage"
fi
# Podman then renews the state of its containers, as after a boot.
rm -f /run/libpod/alive
