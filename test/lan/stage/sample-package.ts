/** A script for root: installs version 1 of `sample`, and makes version 2 the only update. Installing runs /root/hook. */
export const REPOSITORY = `mkdir -p /srv/repo/p/DEBIAN; cd /srv/repo; touch /root/hook
printf '#!/bin/sh\\nexec sh /root/hook\\n' >p/DEBIAN/postinst; chmod 755 p/DEBIAN p/DEBIAN/postinst
for v in 1 2; do printf 'Package: sample\\nVersion: %s\\nArchitecture: all\\nMaintainer: none\\nDescription: sample\\n' $v >p/DEBIAN/control; dpkg-deb -b p $v.deb; done
dpkg -i 1.deb
{ cat p/DEBIAN/control; echo 'Filename: ./2.deb'; echo "Size: $(stat -c %s 2.deb)"; echo "SHA256: $(sha256sum <2.deb | cut -c-64)"; } >Packages
rm -f /etc/apt/sources.list.d/*; echo 'deb [trusted=yes] file:/srv/repo ./' >/etc/apt/sources.list`;
