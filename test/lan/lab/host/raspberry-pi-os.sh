# shellcheck shell=sh
# Gives the tree in the working directory those defaults of Raspberry Pi OS that a minimal Debian lacks.
mkdir -p "usr/lib/modules/$(uname -r)/kernel" usr/lib/systemd/journald.conf.d
printf '[Journal]\nStorage=volatile\n' >usr/lib/systemd/journald.conf.d/40-rpi-volatile-storage.conf
find home -mindepth 1 -maxdepth 1 ! -perm 700 -exec chmod 700 {} +
if grep -q '^pi:' etc/passwd; then
  sed -i -E 's/^(adm|dialout|cdrom|audio|users|video|games|plugdev|input|netdev|render):.*:$/&pi/' etc/group
fi
if [ -e etc/avahi/avahi-daemon.conf ]; then
  sed -i 's/^publish-workstation=.*/publish-workstation=yes/' etc/avahi/avahi-daemon.conf
fi
