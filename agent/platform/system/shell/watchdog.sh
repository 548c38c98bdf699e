# shellcheck shell=sh
# Usage: KIND SECONDS. Makes a hung or panicked card restart, and prints how its previous boot ended.
KEPT=/var/lib/robonet-system
RESULT=/run/robonet-previous-boot
# WDIOF_CARDRESET, and also the Raspberry Pi's PM_RSTS_HADWRF.
RESET_BY_WATCHDOG=32
umask 022

has_reset_flag() {
  # A Pi's driver reports nothing, but its firmware passes on the reset status register.
  for flags in $(cat /sys/class/watchdog/*/bootstatus) $(od -An -tu1 -j3 -N1 /proc/device-tree/chosen/bootloader/rsts); do
    [ $((flags & RESET_BY_WATCHDOG)) = 0 ] || return 0
  done
  return 1
} 2>/dev/null

# systemd-pstore has moved the kernel's last messages before the agent starts.
panics() { grep -rls 'Kernel panic' /var/lib/systemd/pstore /sys/fs/pstore || true; }

previous_boot() {
  if [ ! -e $KEPT/running ]; then
    echo clean
  elif panics | grep -qvxFf $KEPT/running; then
    echo panic
  elif has_reset_flag; then
    echo watchdog
  else
    echo unknown
  fi
}

# The file `running` lists the panics that are known, and a shutdown removes it.
if [ ! -s $RESULT ]; then
  previous_boot >$RESULT
  mkdir -p $KEPT
  panics >$KEPT/running
  sync $KEPT/running $KEPT
fi
systemctl -q is-active robonet-shutdown.service ||
  systemd-run --quiet --unit=robonet-shutdown --description='roboNet record of a clean shutdown' --remain-after-exit \
    --property="ExecStop=/bin/rm -f $KEPT/running" /bin/true

# The owner's own settings stay.
[ "$(cat /proc/sys/kernel/panic)" != 0 ] || echo 10 >/proc/sys/kernel/panic
[ -e /dev/watchdog0 ] || udevadm settle --timeout=60 || true
[ -e /dev/watchdog0 ] || modprobe -q softdog || true
if ! systemd-analyze cat-config systemd/system.conf | grep -q '^RuntimeWatchdogSec='; then
  busctl set-property org.freedesktop.systemd1 /org/freedesktop/systemd1 org.freedesktop.systemd1.Manager RuntimeWatchdogUSec t "${2}000000"
  # On our images it then also covers the next boot, before the agent runs.
  if [ "$1" != pi-os ]; then
    mkdir -p /etc/systemd/system.conf.d /etc/sysctl.d
    echo 'kernel.panic = 10' >/etc/sysctl.d/10-robonet.conf
    printf '[Manager]\nRuntimeWatchdogSec=%s\n' "$2" >/etc/systemd/system.conf.d/10-robonet.conf
    sync -f /etc
  fi
fi
cat $RESULT
