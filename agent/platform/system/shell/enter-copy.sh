# shellcheck shell=sh
# enter_copy ROOT [fallback]: runs `at_boot` with the copy's own programs. It must work with klibc's, in the initramfs.
enter_copy() {
  copy=$1/var/lib/robonet-system/copy
  read -r kind <"$copy/kind"
  mount -o bind "$1/" "$copy/mnt" || return 0
  for folder in proc dev sys; do mount -o bind /$folder "$copy/$folder"; done
  action=$(PATH=/usr/sbin:/usr/bin:/sbin:/bin chroot "$copy" /bin/sh -eu /card.sh /mnt "$kind" at_boot "${2:-}")
  for folder in mnt proc dev sys; do umount "$copy/$folder"; done
  sync
  case $action in
    trial) true >/run/robonet-trial ;;
    reboot) echo b >/proc/sysrq-trigger ;;
  esac
}

# has_work ROOT
has_work() {
  [ -e "$1/var/lib/robonet-system/state" ] || return 1
  read -r word <"$1/var/lib/robonet-system/state"
  case $word in installing | pending | trial | undoing) true ;; *) false ;; esac
}

# initramfs-tools calls this, and sets the variables. `robonet_boot` comes from the kernel's command line.
# shellcheck disable=SC2154,SC2034
mountroot() {
  local_mount_root
  has_work "$rootmnt" || return 0
  panic=10
  echo $panic >/proc/sys/kernel/panic
  [ "$readonly" != y ] || mount -o remount,rw "$ROOT" "$rootmnt"
  enter_copy "$rootmnt" "$robonet_boot" 2>/dev/kmsg
}
