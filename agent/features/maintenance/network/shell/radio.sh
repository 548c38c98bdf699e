# shellcheck shell=sh
# Keeps a connected wlan0 reliable.

# Power saving delays and drops multicast. Cards from release 0.4 have no iw, so `doctor` reads the mark.
if command -v iw >/dev/null; then
  iw dev wlan0 get power_save | grep -q off || iw dev wlan0 set power_save off
elif wpa_cli -i wlan0 set ps 0 | grep -qx OK; then
  : >/run/robonet/power-save-off.wlan0
fi

# Raspberry Pi OS masks the radio's WPA3 features except SAE_EXT, bit 25. With a wpa_supplicant that uses it, a
# Zero 2 W cannot join a network that offers both WPA2 and WPA3: https://github.com/raspberrypi/linux/issues/7634
# The override lasts only while the system's own mask is that one, and while the node does not depend on WPA3.
override=/etc/modprobe.d/zz-robonet-brcmfmac.conf
grep -qsa 'Zero 2 W' /proc/device-tree/model || exit 0
if ! grep -qsw 'feature_disable=0x282000' /usr/lib/modprobe.d/rpi-brcmfmac.conf ||
  grep -rqsx 'key-mgmt=sae' /etc/NetworkManager/system-connections /run/NetworkManager/system-connections; then
  rm -f $override
elif [ ! -s $override ] && wpa_cli -i wlan0 status | grep -q '^key_mgmt=WPA2-PSK'; then
  echo 'options brcmfmac feature_disable=0x2282000' >$override
fi
