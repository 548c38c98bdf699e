# shellcheck shell=bash
# Installs from the running stick: /usr and /boot as they are, and the rest as `own-disk` kept it at the first boot.
ORIGINAL=/var/lib/robonet-stick
CARD=/boot/firmware
DAMAGED='the stick is damaged or was changed. Write it again'

stick_name() { lsblk -ndo PKNAME "$(findmnt -no SOURCE /)"; }

list_other_disks() {
  local stick
  stick=$(stick_name)
  list_disks "${stick:?}"
}

built_sums() { gzip -dc $CARD/robonet-check.img | cpio --quiet -i --to-stdout robonet/sums; }

check_source() {
  built_sums | grep -E '^\S+  (usr|boot)/' | env -C / md5sum --check --quiet >&2 || fail "$DAMAGED"
}

write_root() {
  local offset size
  read -r offset size <<<"$(extent 2)"
  mkfs.ext4 -qF -b 4096 -L robonet-new -O metadata_csum_seed,^orphan_file -E "offset=$offset,nodiscard" "$1" $((size / 1024))k
  mount_new "$1" 2 ext4
  tar -C "$WORK/new" -xpf $ORIGINAL/system.tar --numeric-owner
  cp -ax /usr /boot "$WORK/new/"
  umount "$WORK/new"
  # So that the check reads the disk, and not the cache.
  blockdev --flushbufs "$1"
  mount_new "$1" 2 ext4
  built_sums | env -C "$WORK/new" md5sum --check --quiet >&2 || fail "the disk is faulty, or $DAMAGED"
  umount "$WORK/new"
}

# write_card DEVICE MARK
write_card() {
  local offset size
  read -r offset size <<<"$(extent 1)"
  mkfs.fat -I -F 32 -s 4 -n ROBONET --mbr=n --offset $((offset / 512)) "$1" $((size / 1024)) >/dev/null
  mount_new "$1" 1 vfat
  cp -r $CARD/EFI $CARD/robonet-check.img "$WORK/robonet.yaml" "$WORK/new/"
  cp $ORIGINAL/grub.cfg "$WORK/new/EFI/debian/"
  echo 'The stick that installed this disk starts it, as long as this file exists.' >"$WORK/new/$2"
  umount "$WORK/new"
}

# defer_to MARK: for a firmware that prefers the stick to the disk.
defer_to() {
  local config=$CARD/EFI/debian/grub.cfg
  ! grep -q "$1" $config || return 0
  echo "if search --no-floppy --file --set=root /$1; then configfile /EFI/debian/grub.cfg; fi" | cat - $config >$config.new
  sync -f $config.new
  mv $config.new $config
  sync -f $config
}

write_system() {
  local mark
  mark=installed-by-$(findmnt -no UUID /)
  truncate -s 4G "$WORK/head"
  printf '%s\n' 'label: dos' 'label-id: 0x726f626e' '4MiB,256MiB,c,*' '260MiB,3GiB,83' | sfdisk --quiet --no-reread --no-tell-kernel "$WORK/head"
  truncate -s 1M "$WORK/head"
  head -c 440 /boot/bios/boot.img | write_at "$WORK/head" 0
  write_at "$WORK/head" 512 </boot/bios/core.img
  write_root "$1"
  write_card "$1" "$mark"
  defer_to "$mark"
}

# install_with_seed NAME DIGEST, with the seed as input. It needs a mount namespace of its own.
install_with_seed() {
  mkdir -p "$WORK"
  mount -t tmpfs -o mode=700 work "$WORK"
  cat >"$WORK/robonet.yaml"
  install_on "$@"
}
