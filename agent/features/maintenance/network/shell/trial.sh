# shellcheck shell=sh
# Replaces network files so that they can be put back. A copy in $FOLDER runs without the agent, from a timer and at boot.
#
# $FOLDER/open exists while a trial is undecided, and is then renamed to `last`. It holds `id`, `paths`, the earlier
# files as old.N, and the variables of `reload` in `settings`.
# shellcheck disable=SC2154
UNIT=robonet-network-revert

# reload PROFILE
reload() {
  case $program in
    networkd)
      networkctl reload
      networkctl reconfigure "$link"
      ;;
    wpa_supplicant)
      if [ -e "/etc/wpa_supplicant/wpa_supplicant-$link.conf" ]; then
        systemctl -q enable --no-reload "wpa_supplicant@$link"
        sync /etc/systemd/system/multi-user.target.wants
        systemctl restart "wpa_supplicant@$link"
      else
        systemctl -q disable --now "wpa_supplicant@$link"
      fi
      ;;
    NetworkManager)
      nmcli connection reload
      # It fails for a network that is out of range. The agent checks the outcome.
      [ -z "$1" ] || nmcli --wait 0 connection up uuid "$1" ifname "$link" || true
      ;;
  esac
}

# set_country CODE: Raspberry Pi OS keeps it in cmdline.txt. raspi-config would rewrite that file without flushing it.
set_country() {
  cmdline=/boot/firmware/cmdline.txt
  if [ -e /etc/rpi-issue ] && grep -qs root= $cmdline; then
    sed -E "1{s/(^| +)cfg80211.ieee80211_regdom=[^[:space:]]*//g;s/^ +//;s/[[:space:]]*\$/ cfg80211.ieee80211_regdom=$1/}" $cmdline >$cmdline.new || return
    sync $cmdline.new && mv $cmdline.new $cmdline && sync -f $cmdline || return
  fi
  if command -v iw; then iw reg set "$1"; fi
}

# Raspberry Pi OS keeps its radio off until it has a country.
enable_radio() {
  if [ -n "$country" ]; then set_country "$country"; fi
  if command -v rfkill; then rfkill unblock wifi; fi
  nmcli radio wifi on
}

install_boot_unit() {
  put /etc/systemd/system/$UNIT.service 644 <<UNIT
[Unit]
Description=Revert network settings that roboNet has not confirmed
DefaultDependencies=no
ConditionPathExists=$FOLDER/open
RequiresMountsFor=$FOLDER
After=systemd-remount-fs.service
Wants=network-pre.target
Before=network-pre.target sysinit.target

[Service]
Type=oneshot
ExecStart=/bin/sh -eu $FOLDER/trial.sh boot
UNIT
  mkdir -p /etc/systemd/system/sysinit.target.wants
  ln -sf ../$UNIT.service /etc/systemd/system/sysinit.target.wants/
  sync /etc/systemd/system/sysinit.target.wants /etc/systemd/system
}

# begin ID SECONDS SCRIPT SETTINGS: the input is that of put_all.
begin() {
  if [ -e open ]; then echo 'another change is being tested' >&2 && exit 1; fi
  files=$(cat)
  rm -rf next
  printf %s "$3" | put "$FOLDER/trial.sh" 600
  printf %s "$1" | put next/id 600
  printf %s "$4" | put next/settings 600
  printf '%s\n' "$files" | cut -d ' ' -f 3- | put next/paths 600
  index=0
  while read -r path; do
    index=$((index + 1))
    if [ -e "$path" ]; then cp -p "$path" next/old.$index; fi
  done <next/paths
  sync next/* next
  install_boot_unit
  systemd-run --quiet --collect --on-active="$2" --timer-property=AccuracySec=1s \
    --timer-property=RemainAfterElapse=no --description='Revert unconfirmed network settings' \
    /bin/sh -eu "$FOLDER/trial.sh" expire "$1"
  mv next open
  sync . ..
  printf '%s\n' "$files" | put_all
  # shellcheck source=/dev/null
  . open/settings
  if [ "$needs_radio" = true ]; then enable_radio; fi
  reload "$profile"
}

restore() {
  # From here on, the trial cannot be kept.
  : >open/reverting
  index=0
  while read -r path; do
    index=$((index + 1))
    old=open/old.$index
    if [ -e $old ]; then cp -p $old "$path" && sync "$path" "${path%/*}" || return; else remove "$path"; fi
  done <open/paths
}

# finish STATE TEXT
finish() {
  printf '%s\n%s' "$1" "$2" | put open/outcome 600
  rm -rf last
  mv open last
  sync .
  rm -f last/old.* /etc/systemd/system/$UNIT.service /etc/systemd/system/sysinit.target.wants/$UNIT.service
}

keep() {
  if [ -e open ] && [ ! -e open/reverting ]; then finish kept "$1"; fi
}

revert() {
  [ -e open ] || return 0
  restore
  # shellcheck source=/dev/null
  . open/settings
  if [ -n "$country" ] && [ -n "${old_country:-}" ]; then set_country "$old_country" || true; fi
  if reload "$old_profile"; then
    finish reverted "$1"
  else
    finish reverted "$1; the earlier settings may need a reboot"
  fi
}

expire() {
  if grep -qsxF -e "$1" open/id; then revert 'its agent did not finish the test'; fi
}

boot() {
  restore
  finish interrupted 'it restarted during the test'
}

lock_folder
"$@"
