# shellcheck shell=sh
# Avoids the known faults of wlan0.

is_connected() { grep -qsx up /sys/class/net/wlan0/operstate; }

# Power saving delays and drops multicast. A card may have no iw, so `doctor` reads the mark.
turn_off_power_saving() {
  if command -v iw >/dev/null; then
    iw dev wlan0 get power_save | grep -q off || iw dev wlan0 set power_save off
  elif wpa_cli -i wlan0 set ps 0 | grep -qx OK; then
    : >/run/robonet/power-save-off.wlan0
  fi
}

has_profile_with() {
  grep -rqsxE "$1" /etc/NetworkManager/system-connections /run/NetworkManager/system-connections
}

# Leaves the driver alone if an update has removed the modules of the running kernel.
reload_driver() {
  [ -d /sys/module/brcmfmac ] && modinfo brcmfmac >/dev/null 2>&1 || return 0
  for holder in /sys/module/brcmfmac/holders/*; do
    if [ -e "$holder" ]; then rmmod "${holder##*/}" || true; fi
  done
  rmmod brcmfmac || true
  modprobe brcmfmac
}

# Raspberry Pi OS masks the radio's WPA3 features except SAE_EXT, bit 25. NetworkManager then prefers WPA3 on a network
# that also offers WPA2, and never connects if WPA3 fails: https://github.com/raspberrypi/linux/issues/7634
# WPA3 fails on a Zero 2 W, and on every board with the derived key that Imager stores in place of the password.
wpa3_would_fail() {
  grep -qsa 'Zero 2 W' /proc/device-tree/model || has_profile_with 'psk=[0-9a-fA-F]{64}'
}

# The override lasts only while the system's own mask is that one, and while the node does not depend on WPA3.
mask_wpa3() {
  override=/etc/modprobe.d/zz-robonet-brcmfmac.conf
  if ! grep -qsw 'feature_disable=0x282000' /usr/lib/modprobe.d/rpi-brcmfmac.conf; then
    rm -f $override
  elif has_profile_with 'key-mgmt=sae'; then
    if [ -e $override ]; then rm $override && reload_driver; fi
  elif [ ! -s $override ] && wpa3_would_fail; then
    if is_connected && wpa_cli -i wlan0 status | grep -q '^key_mgmt=.*SAE'; then return; fi
    echo 'options brcmfmac feature_disable=0x2282000' >$override
    sync $override
    is_connected || reload_driver
  fi
}

if is_connected; then turn_off_power_saving; fi
mask_wpa3
