# shellcheck shell=sh disable=SC2154
# The boot path of the PC image.
LOADER_PACKAGES='grub-efi-amd64-signed shim-signed grub-pc-bin efibootmgr'
FALLBACK=$CARD/undo
UEFI=$root/sys/firmware/efi
SHIM=$root/usr/lib/shim/shimx64.efi.signed
GRUB=$root/usr/lib/grub/x86_64-efi-signed/grubx64.efi.signed
LOADERS=$CARD/EFI/BOOT
TRIAL_LOADERS=$CARD/EFI/trial
TRIAL_LABEL='roboNet trial'
# While this file exists, `status` reports that the new loaders did not start.
REFUSED_LOADERS=$KEPT/refused-loaders

# set_next usual|trial|fallback: in place and within one sector, as GRUB writes it.
set_next() {
  [ "$kind" = pc ] && [ -d "$FALLBACK" ] || return 0
  ! grep -qsx "next=$1" "$FALLBACK/next" || return 0
  { printf '# GRUB Environment Block\nnext=%s\n' "$1" && printf '%01024d' 0 | tr 0 '#'; } |
    dd of="$FALLBACK/next" bs=1024 count=1 iflag=fullblock conv=notrunc,fsync status=none
}

has_loader_packages() { [ -e "$SHIM" ] && [ -e /usr/lib/grub/i386-pc/loadenv.mod ]; }

# Updates do not rewrite a card, so it may lack them, or efibootmgr. Without them, only a BIOS loses its fallback kernel.
install_loader_packages() {
  missing=$LOADER_PACKAGES
  if has_loader_packages; then
    [ -d "$UEFI" ] && ! command -v efibootmgr >/dev/null || return 0
    missing=efibootmgr
  fi
  # One that they depend on would rebuild the initramfs, which is about to be kept because it is known to start.
  mkdir -p "$KEPT/bin"
  ln -sf /bin/true "$KEPT/bin/update-initramfs"
  # shellcheck disable=SC2086
  apt_get -o "DPkg::Path=$KEPT/bin:/usr/sbin:/usr/bin" install --no-remove $missing || true
}

# poke FILE OFFSET BYTES
poke() { printf %b "$3" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; }

# aim_at PAGE: makes the boot sector and the core image fit sector 256 * PAGE.
aim_at() {
  poke "$KEPT/boot.img" 92 "\\0000\\0$(printf %o "$1")"
  poke "$KEPT/core.img" 500 "\\0001\\0$(printf %o "$1")"
}

card_partition() { basename "$(findmnt -no SOURCE "$CARD")"; }
card_disk() { echo "/dev/$(basename "$(readlink -f "/sys/class/block/$(card_partition)/..")")"; }

# The core image alternates between two places before the first partition, so that writing one sector switches to it.
renew_bios_loader() {
  [ "$(cat "/sys/class/block/$(card_partition)/start")" -ge 8192 ] || return 0
  disk=$(card_disk)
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

# copy_loaders SHIM GRUB FOLDER: GRUB comes first, because a new shim may revoke the old GRUB.
copy_loaders() {
  put "$3/grubx64.efi" <"$2"
  put "$3/BOOTX64.EFI" <"$1"
}

# Prints the numbers of the firmware's boot entries for new loaders.
trial_entries() { efibootmgr | sed -En "s/^Boot([0-9A-F]{4})\\*? $TRIAL_LABEL(\\s.*)?\$/\\1/p"; }

remove_trial_entries() {
  for number in $(trial_entries); do efibootmgr --quiet --delete-bootnum --bootnum "$number"; done
}

# New UEFI loaders are put beside the present ones, and the firmware starts them once. If it refuses them, or they hang,
# the boot after that uses the present ones again. Each version is tried only once, because a refusal can wait for a key.
try_uefi_loaders() {
  if cmp -s "$SHIM" "$LOADERS/BOOTX64.EFI" && cmp -s "$GRUB" "$LOADERS/grubx64.efi"; then
    rm -f "$REFUSED_LOADERS"
    return 0
  fi
  ! cat "$SHIM" "$GRUB" | cksum | cmp -s - "$KEPT/tried-loaders" || return 0
  copy_loaders "$SHIM" "$GRUB" "$TRIAL_LOADERS"
  remove_trial_entries
  efibootmgr --quiet --create-only --disk "$(card_disk)" --part 1 --label "$TRIAL_LABEL" --loader '\EFI\trial\BOOTX64.EFI'
  efibootmgr --quiet --bootnext "$(trial_entries)"
  cat "$SHIM" "$GRUB" | cksum | put "$KEPT/tried-loaders"
}

# Runs at each boot. New loaders that have started this system replace the present ones.
judge_uefi_loaders() {
  [ -d "$TRIAL_LOADERS" ] && [ -d "$UEFI" ] || return 0
  if efibootmgr | grep -qx "BootCurrent: $(trial_entries)"; then
    copy_loaders "$TRIAL_LOADERS/BOOTX64.EFI" "$TRIAL_LOADERS/grubx64.efi" "$LOADERS"
    rm -f "$REFUSED_LOADERS"
  else
    put "$REFUSED_LOADERS" </dev/null
  fi
  remove_trial_entries
  rm -r "$TRIAL_LOADERS"
}

renew_loaders() {
  has_loader_packages || return 0
  if [ -d "$UEFI" ]; then
    # The present loaders work, so a firmware that accepts no entry does not stop the update. As a job, to keep `set -e`.
    try_uefi_loaders &
    wait $! || true
  else
    copy_loaders "$SHIM" "$GRUB" "$LOADERS"
  fi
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
  # A card may name its root by a label that other cards share.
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
