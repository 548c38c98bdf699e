# shellcheck shell=bash
# Lists a PC's disks, and installs on one (docs/internals/installer.md). The script after this one defines `check_source` and `write_system`.
# The caller sets SYS (/sys/block), DEV (/dev) and WORK (a folder). They have no defaults, so a test cannot reach a real disk.
set -euo pipefail
: "${SYS:?}" "${DEV:?}" "${WORK:?}"
export LC_ALL=C
MIB=1048576
SAMPLES=32

fail() {
  echo "$1" >&2
  exit 1
}

# The first sector of a disk whose installation has begun. No firmware starts it.
marker() { printf '%-512s' 'roboNet: unfinished installation'; }

# attribute NAME FILE...: the first that has text.
attribute() {
  local file text=
  for file in "${@:2}"; do
    [ ! -r "$SYS/$1/$file" ] || read -r text <"$SYS/$1/$file" || true
    [ -z "$text" ] || break
  done
  text=${text//[^[:print:]]/}
  echo "${text:0:80}"
}

kind_of() {
  if [[ $(readlink -f "$SYS/$1") == */usb* || $(attribute "$1" device/type) == SD ]]; then
    echo external
  elif [[ $(attribute "$1" ro) == 1 || $(attribute "$1" queue/logical_block_size) != 512 ]]; then
    echo unsupported
  else
    case $1/$(attribute "$1" queue/rotational) in
      nvme*) echo nvme ;;
      mmc*) echo emmc ;;
      */0) echo ssd ;;
      *) echo hdd ;;
    esac
  fi
}

# read_at DEVICE OFFSET BYTES
read_at() { dd if="$1" bs=1M skip="$2" count="$3" iflag=skip_bytes,count_bytes status=none; }

# samples DEVICE BYTES: both ends, and places in between. Encrypted data may have no signature.
samples() {
  local index
  read_at "$1" 0 $((8 * MIB)) || return
  read_at "$1" $(($2 - MIB)) $MIB || return
  for ((index = 1; index < SAMPLES; index++)); do
    read_at "$1" $(($2 * index / SAMPLES)) 65536 || return
  done
}

# signatures DEVICE: KEY=VALUE lines for the disk and each partition.
signatures() {
  local start sectors
  { blkid -p --no-encoding -o export "$1" || true; } | sed /^DEVNAME=/d
  { partx -g -o START,SECTORS "$1" || true; } | while read -r start sectors; do
    { blkid -p --no-encoding -o export -O $((start * 512)) -S $((sectors * 512)) "$1" || echo TYPE=unknown; } | sed /^DEVNAME=/d
  done
}

# describe NAME: one line with tabs. Its digest changes with the disk, its partition table and its file systems.
describe() {
  local device=$DEV/$1 bytes model serial found first='' data state digest contents
  bytes=$(($(attribute "$1" size) * 512))
  model=$(attribute "$1" device/model device/name)
  serial=$(attribute "$1" device/serial serial device/vpd_pg80)
  found=$(signatures "$device" 2>/dev/null | sed -En '/^(PTTYPE|PTUUID|TYPE|UUID|LABEL)=/p')
  # Erased flash memory may read as ones.
  if ! first=$(read_at "$device" 0 512 | sha256sum) || ! data=$(samples "$device" $bytes | tr -d '\0\377' | wc -c); then
    state=unreadable
  elif [ -n "$found" ]; then
    state=used
  elif [ "$first" = "$(marker | sha256sum)" ]; then
    state=unfinished
  elif [ "$data" = 0 ]; then
    state=empty
  else
    state=used
  fi
  digest=$(echo "$model ${serial:-$1} $bytes $state $first $found" | sha256sum)
  contents=$(echo "$found" | sed -En 's/\\(.)/\1/g; s/^LABEL=(.*)/"\1"/p; s/^TYPE=(.*)/\1,/p' | tr '\t\n' '  ')
  printf '%s\t' "$1" $bytes "$(kind_of "$1")" $state "${digest:0:16}" "$model" "$serial"
  echo "${contents:0:200}"
}

# list_disks [EXCEPT]
list_disks() {
  local path name
  for path in "$SYS"/*; do
    name=${path##*/}
    case $name in "${1:-}" | sr* | fd* | mmcblk*boot* | nvme*c*n*) continue ;; esac
    [ -e "$path/device" ] || continue
    # A card reader without a card.
    [ "$(attribute "$name" size)/$(attribute "$name" removable)" = 0/1 ] || describe "$name"
  done
}

# write_at DEVICE OFFSET [OPERAND]...
write_at() { dd of="$1" bs=4M seek="$2" iflag=fullblock oflag=seek_bytes conv=notrunc,fsync status=none "${@:3}"; }

# extent NUMBER: the offset and size in bytes of a partition in $WORK/head.
extent() {
  local start sectors
  read -r start sectors <<<"$(od -An -tu4 -j $((438 + 16 * $1)) -N 8 "$WORK/head")"
  echo $((start * 512)) $((sectors * 512))
}

# mount_new DEVICE NUMBER TYPE: at $WORK/new. The disk has no partition table yet.
mount_new() {
  local offset size
  read -r offset size <<<"$(extent "$2")"
  mkdir -p "$WORK/new"
  mount -t "$3" -o "loop,offset=$offset,sizelimit=$size" "$1" "$WORK/new"
}

# add_boot_entry DEVICE: an image may lack the script. A test's disk is a file, which gets no entry.
add_boot_entry() {
  [ -b "$1" ] && [ -d "$SYS/../firmware/efi" ] || return 0
  bash /usr/lib/robonet/boot-entry "$1"
}

# install_on NAME DIGEST: `write_system` leaves the first MiB in $WORK/head. Its first sector is written last.
install_on() {
  local device=$DEV/$1 bytes state digest
  IFS=$'\t' read -r _ bytes _ state digest _ <<<"$(describe "$1")"
  [ "$digest" = "$2" ] || fail "the disk $1 has changed since it was chosen, so it was left alone"
  case $state in used | unreadable) check_source ;; esac
  echo "roboNet: installing on $1"
  { marker && head -c $((MIB - 512)) /dev/zero; } | write_at "$device" 0
  # The second copy of a GPT, and the records of a RAID.
  head -c $MIB /dev/zero | write_at "$device" $((bytes - MIB))
  write_system "$device"
  read_at "$WORK/head" 512 $MIB | write_at "$device" 512
  read_at "$WORK/head" 0 512 | write_at "$device" 0
  # Most firmware finds the disk without an entry, so a failure does not fail the installation.
  add_boot_entry "$device" || echo 'roboNet: no boot entry was added. If the PC does not start, choose its disk in the firmware.'
  echo 'roboNet: installed'
}
