# shellcheck shell=sh disable=SC2154
# initramfs-tools calls this in a PC that has started from the network. It runs the Colonize node's script, and always reboots.
mountroot() {
  for driver in /robonet/drivers/*; do insmod "$driver" 2>/dev/null; done
  wait_for_udev 30
  ipconfig -t 5 all >/dev/null || ipconfig -t 40 all >/dev/null
  # Disks on USB and eMMC appear late.
  sleep 3
  wait_for_udev 30
  mkdir /run/installer
  (
    export PATH=/robonet/bin SYS=/sys/block DEV=/dev WORK=/run/installer SERVER="$robonet_server"
    consoles=$(sed 's,tty,/dev/tty,g' /sys/class/tty/console/active)
    # shellcheck disable=SC2086
    timeout 20 busybox wget -q -O /run/script "$SERVER/script" && bash /run/script 2>&1 | tee $consoles >/dev/null 2>&1
  )
  sync
  /robonet/bin/busybox reboot -f
}
