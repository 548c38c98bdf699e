# shellcheck shell=sh
# Prints a line for each of these disks, and one for each device on it. Values have lsblk's and udev's escapes.
# blkid reads the device itself, because udev's database may be outdated.
for disk; do
  for device in $(lsblk -nrpo NAME "$disk"); do
    probed=$(blkid -p -o udev "$device" | grep -E '^ID_(FS_(TYPE|UUID|LABEL_ENC)|PART_TABLE_UUID)=' | sed 's/=\(.*\)/="\1"/' | tr '\n' ' ')
    printf 'DISK="%s" %s %s\n' "$disk" "$(lsblk -dbpPo NAME,SIZE,MODEL,SERIAL,TYPE,MOUNTPOINT "$device")" "$probed"
  done
done
