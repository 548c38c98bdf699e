# shellcheck shell=sh
# $1 is the time of the boot, in milliseconds since 1970.
if systemd-detect-virt --quiet --container; then echo 'the clock belongs to the host' >&2 && exit 1; fi

now() {
  read -r uptime _ </proc/uptime
  ms=$(($1 + ${uptime%.*}${uptime#*.}0))
  printf '%d.%03d' $((ms / 1000)) $((ms % 1000))
}

# The images have no hwclock, and timedated refuses while a time service runs.
set_hardware_clock() {
  if command -v hwclock; then
    hwclock --systohc
    return
  fi
  grep -qsx LOCAL /etc/adjtime || export TZ=UTC
  perl -e 'my $RTC_SET_TIME = 0x4024700a;
open(my $rtc, "<", "/dev/rtc0") or die $!;
ioctl($rtc, $RTC_SET_TIME, my $time = pack("i9", localtime)) or die $!'
}

date --set="@$(now "$1")"
# The next boot begins no earlier than this file's date.
touch --no-create /var/lib/systemd/timesync/clock
if command -v fake-hwclock; then fake-hwclock save force; fi
[ -e /sys/class/rtc/rtc0 ] || exit 0
difference=$(($(cat /sys/class/rtc/rtc0/since_epoch || echo 0) - $(date +%s)))
if [ "${difference#-}" -gt 5 ]; then
  # The running system has the time even if the hardware refuses it.
  set_hardware_clock || true
fi
