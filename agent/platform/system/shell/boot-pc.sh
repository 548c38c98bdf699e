# shellcheck shell=sh disable=SC2154
# The boot path of the PC image.
LOADER_PACKAGES='grub-efi-amd64-signed shim-signed grub-pc-bin'
FALLBACK=$CARD/undo

# set_next usual|trial|fallback: in place and within one sector, as GRUB writes it.
set_next() {
  [ "$kind" = pc ] && [ -d "$FALLBACK" ] || return 0
  ! grep -qsx "next=$1" "$FALLBACK/next" || return 0
  { printf '# GRUB Environment Block\nnext=%s\n' "$1" && printf '%01024d' 0 | tr 0 '#'; } |
    dd of="$FALLBACK/next" bs=1024 count=1 iflag=fullblock conv=notrunc,fsync status=none
}

has_loader_packages() { [ -e /usr/lib/shim/shimx64.efi.signed ] && [ -e /usr/lib/grub/i386-pc/loadenv.mod ]; }

# Images up to release 0.4 lack them. Without them, only a BIOS loses its fallback kernel.
install_loader_packages() {
  ! has_loader_packages || return 0
  # One that they depend on would rebuild the initramfs, which is about to be kept because it is known to start.
  mkdir -p "$KEPT/bin"
  ln -sf /bin/true "$KEPT/bin/update-initramfs"
  # shellcheck disable=SC2086
  apt_get -o "DPkg::Path=$KEPT/bin:/usr/sbin:/usr/bin" install --no-remove $LOADER_PACKAGES || true
}

# poke FILE OFFSET BYTES
poke() { printf %b "$3" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; }

# aim_at PAGE: makes the boot sector and the core image fit sector 256 * PAGE.
aim_at() {
  poke "$KEPT/boot.img" 92 "\\0000\\0$(printf %o "$1")"
  poke "$KEPT/core.img" 500 "\\0001\\0$(printf %o "$1")"
}

# The core image alternates between two places before the first partition, so that writing one sector switches to it.
renew_bios_loader() {
  partition=$(basename "$(findmnt -no SOURCE "$CARD")")
  [ "$(cat "/sys/class/block/$partition/start")" -ge 8192 ] || return 0
  disk=/dev/$(basename "$(readlink -f "/sys/class/block/$partition/..")")
  cp /usr/lib/grub/i386-pc/boot.img "$KEPT/boot.img"
  grub-mkimage --format=i386-pc --output="$KEPT/core.img" --prefix='(hd0,1)/EFI/debian' \
    biosdisk part_msdos part_gpt fat ext2 normal configfile linux search search_label test echo loadenv
  page=$(($(od -An -tu1 -j93 -N1 "$disk")))
  aim_at $page
  ! cmp -s -n "$(stat -c %s "$KEPT/core.img")" "$KEPT/core.img" "$disk" 0 $((page * 256 * 512)) || return 0
  page=$((page == 8 ? 16 : 8))
  aim_at $page
  dd if="$KEPT/core.img" of="$disk" bs=512 seek=$((page * 256)) conv=notrunc,fsync status=none
  dd if="$KEPT/boot.img" of="$disk" bs=440 count=1 conv=notrunc,fsync status=none
}

# GRUB comes first, because a new shim may revoke the old GRUB.
renew_loaders() {
  has_loader_packages || return 0
  put "$CARD/EFI/BOOT/grubx64.efi" </usr/lib/grub/x86_64-efi-signed/grubx64.efi.signed
  put "$CARD/EFI/BOOT/BOOTX64.EFI" </usr/lib/shim/shimx64.efi.signed
  renew_bios_loader
}

# GRUB ignores ext4's journal, so after a power cut it can rely only on the first partition.
keep_kernel() {
  mkdir -p "$FALLBACK"
  set_next usual
  for file in vmlinuz initrd.img; do
    cmp -s "/boot/$file-$(uname -r)" "$FALLBACK/$file" || cp "/boot/$file-$(uname -r)" "$FALLBACK/$file"
  done
  put "$FALLBACK/hook.img" <"$KEPT/hook.img"
  sync -f "$CARD"
  config=$CARD/EFI/debian/grub.cfg
  # The owner may have added parameters. With `rootwait`, a kernel without its initramfs would wait for ever.
  parameters=$(sed -En 's,^(if )?linux /vmlinuz ([^;\r]*).*,\2,p' "$config" | sed 's/ rootwait//; s/ panic=10//; q')
  [ -n "$parameters" ] || {
    echo "$config has no line that starts /vmlinuz" >&2
    exit 1
  }
  # Cards up to release 0.4 share a label.
  system=$(echo " $parameters" | sed -En 's/.* root=UUID=(\S+).*/--fs-uuid \1/p; s/.* root=LABEL=(\S+).*/--label \1/p')
  put "$config" <<END
set card=\$root
search --no-floppy --set=root ${system:---label robonet-root}
set hook="(\$card)/undo/hook.img"
if [ ! -e "\$hook" ]; then unset hook; fi
function start_system {
if linux /vmlinuz $parameters panic=10; then
  if initrd /initrd.img \$hook; then boot; fi
fi
}
load_env -f (\$card)/undo/next next
if [ "\$next" = trial ]; then
  set next=fallback
  if save_env -f (\$card)/undo/next next; then start_system; fi
fi
if [ "\$next" != fallback ]; then start_system; fi
if linux (\$card)/undo/vmlinuz $parameters panic=10 robonet_boot=fallback; then
  if initrd (\$card)/undo/initrd.img \$hook; then boot; fi
fi
start_system
menuentry "roboNet: this card is damaged. Write it again." { echo; }
END
}
