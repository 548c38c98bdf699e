# shellcheck shell=sh disable=SC2154
# The boot partition of the Raspberry Pi image, which Debian's raspi-firmware fills.
RESTART_DRIVER=bcm2835_wdt

# boot_file FOLDER kernel|initramfs
boot_file() { sed -En "s/^$2[= ]([^[:space:]]+).*/\\1/p" "$1/config.txt" | head -n 1; }

# The firmware reads only the kernel that config.txt names. /boot has them all.
remove_unused_kernels() {
  kernel=$(boot_file "$CARD" kernel)
  initrd=$(boot_file "$CARD" initramfs)
  [ -f "$CARD/$kernel" ] && [ -f "$CARD/$initrd" ] || return 0
  find "$CARD" -maxdepth 1 \( -name 'vmlinuz-*' -o -name 'initrd.img-*' \) \
    ! -name "$kernel" ! -name "$initrd" ! -name "*-$(uname -r)" -delete
}

# raspi-firmware writes both files anew, and adds what it finds in /etc/default. The newer of each pair counts.
adopt_edits() {
  custom=$root/etc/default/raspi-firmware-custom
  extra=$root/etc/default/raspi-extra-cmdline
  if [ -z "$(find "$custom" -newer "$CARD/config.txt" 2>/dev/null)" ]; then
    tr -d '\r' <"$CARD/config.txt" | sed -E '/^(#|$|(arm_64bit|enable_uart|upstream_kernel)=1$|kernel=|initramfs )/d' | put "$custom"
    touch -d @0 "$custom"
  fi
  if [ -z "$(find "$extra" -newer "$CARD/cmdline.txt" 2>/dev/null)" ]; then
    tr -s ' \r' '\n' <"$CARD/cmdline.txt" | sed -E '/^(|console=.*|root=.*|rw|fsck.repair=yes|net.ifnames=0|rootwait)$/d' |
      awk '!seen[$0]++' | paste -sd ' ' | put "$extra"
    touch -d @0 "$extra"
  fi
}

# append_archive INITRAMFS ARCHIVE: the kernel unpacks one archive after another, each from a multiple of four bytes.
append_archive() {
  size=$(stat -c %s "$1")
  cp "$1" "$KEPT/initrd"
  head -c $((4 - size % 4)) /dev/zero >>"$KEPT/initrd"
  cat "$2" >>"$KEPT/initrd"
  put "$1" <"$KEPT/initrd"
  rm "$KEPT/initrd"
}

# add_restart_driver FOLDER: adds the watchdog's driver to the initramfs of a card that lacks it.
# A Pi 3 or 4 restarts only through its watchdog, so without the driver a reboot or a panic halts the board.
add_restart_driver() {
  ! grep -qs $RESTART_DRIVER "$root/etc/initramfs-tools/hooks/robonet" || return 0
  initrd=$1/$(boot_file "$1" initramfs)
  [ -f "$initrd" ] || return 0
  # The archive is not compressed, so its file names can be found.
  ! grep -qaF conf/conf.d/robonet-restart "$initrd" || return 0
  modules=$(modprobe -q -d "$root/" -S "${initrd##*/initrd.img-}" --show-depends $RESTART_DRIVER | awk '$1 == "insmod" { print $2 }')
  [ -n "$modules" ] || return 0

  archive=$KEPT/restart
  rm -rf "$archive"
  mkdir -p "$archive/conf/conf.d" "$archive/robonet-restart"
  # The initramfs runs the files of this folder before anything else.
  loader=$archive/conf/conf.d/robonet-restart
  for module in $modules; do
    name=robonet-restart/$(basename "${module%.ko*}").ko
    # zstd also unpacks xz, and copies a file that is not compressed.
    zstd -qdcf "$module" >"$archive/$name"
    echo "insmod /$name" >>"$loader"
  done
  # shellcheck disable=SC2016
  echo '[ "$(cat /proc/sys/kernel/panic)" != 0 ] || echo 10 >/proc/sys/kernel/panic' >>"$loader"
  (cd "$archive" && find conf robonet-restart | cpio --quiet -o -H newc) >"$archive/archive.img"
  append_archive "$initrd" "$archive/archive.img"
  rm -r "$archive"
}

# The agent calls this at its start, so that the card need not wait for its next update.
ensure_restart_driver() {
  [ -s "$CARD/config.txt" ] || return 0
  add_restart_driver "$CARD"
}

# add_hook FOLDER: makes the folder's initramfs able to undo an update.
add_hook() {
  add_restart_driver "$1"
  initrd=$1/$(boot_file "$1" initramfs)
  ! tail -c "$(stat -c %s "$KEPT/hook.img")" "$initrd" | cmp -s - "$KEPT/hook.img" || return 0
  append_archive "$initrd" "$KEPT/hook.img"
}

# copy_card FOLDER: without the seed and the owner's files.
copy_card() {
  rm -rf "$1"
  mkdir "$1"
  find "$CARD" -maxdepth 1 -regextype egrep \
    -regex '.*/(vmlinuz-.*|initrd\.img-.*|bcm.*\.dtb|start.*\.elf|fixup.*\.dat|bootcode\.bin|config\.txt)' -exec cp -t "$1" {} +
}

# publish FOLDER: each file is whole before it gets its name, and config.txt changes last, only in its choice of kernel.
publish() {
  remove_unused_kernels
  kernel=$(boot_file "$1" kernel)
  initrd=$(boot_file "$1" initramfs)
  for file in "$1/$kernel" "$1/$initrd"; do
    cmp -s "$file" "$CARD/${file##*/}" || put "$CARD/${file##*/}" <"$file"
  done
  find "$1" -type f ! -name 'vmlinuz-*' ! -name 'initrd.img-*' ! -name config.txt ! -name cmdline.txt -printf '%P\n' |
    while read -r name; do
      cmp -s "$1/$name" "$CARD/$name" || put "$CARD/$name" <"$1/$name"
    done
  config=$(sed -E "s/^kernel=[^[:space:]]+/kernel=$kernel/; s/^initramfs [^[:space:]]+/initramfs $initrd/" "$CARD/config.txt")
  printf '%s\n' "$config" | put "$CARD/config.txt"
}

# raspi-firmware overwrites the files in place, and a power cut would leave a board that cannot start. So apt sees a folder instead.
upgrade_staged() {
  copy_card "$KEPT/staged"
  unshare --mount --propagation=slave sh -eu "$COPY/card.sh" "$root" pi upgrade_over_card "$@"
  add_hook "$KEPT/staged"
  publish "$KEPT/staged"
  rm -r "$KEPT/staged"
}

upgrade_over_card() {
  mount --bind "$KEPT/staged" "$CARD"
  upgrade "$@"
}

# The running kernel's modules are in the copy or, if it is the new kernel, in the system, from which the restore deletes them.
restore_card() {
  for module in $RESTART_DRIVER vfat nls_cp437 nls_ascii nls_utf8; do
    modprobe -q "$module" || modprobe -q -d "$root" "$module" || true
  done
  device=$(findfs "$(awk '$2 == "/boot/firmware" { print $1 }' "$COPY/etc/fstab")")
  fsck.fat -a "$device" || true
  mount -t vfat "$device" "$CARD"
  publish "$KEPT/card"
  umount "$CARD"
}
