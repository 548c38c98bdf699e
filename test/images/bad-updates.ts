/** Scripts for the installation of a test's package, and the checksum that an undo must restore. */
const NEW_KERNEL = 'for file in vmlinuz initrd.img; do cp /boot/$file-[0-8]* /boot/$file-99; done';
export const NEW_PI_KERNEL = `${NEW_KERNEL}; DEB_MAINT_PARAMS=configure /etc/kernel/postinst.d/z50-raspi-firmware`;
export const PANIC = `${NEW_KERNEL}; truncate -s 1M /boot/initrd.img-99; linux-update-symlinks install 99 /boot/vmlinuz-99`;
export const NO_NETWORK = 'ln -sf /bin/false /usr/lib/systemd/systemd-networkd';
export const CHECKSUM = `find /usr /boot /var/lib/dpkg/status -xdev ! -type d -printf '%p %s %l\\n' | sort | cksum`;
