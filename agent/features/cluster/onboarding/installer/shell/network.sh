# shellcheck shell=bash
# Runs in the initramfs of a PC that has started from the network. SERVER is its address at the Colonize node. The PC reboots when this ends.
POLL_SECONDS=5
SILENT_POLLS_MAX=12
sha256=
disks=

# fetch SECONDS NAME [OPTION]...
fetch() { timeout "$1" busybox wget -q -Y off -O - "${@:3}" "${SERVER:?}/$2" </dev/null; }

# report PHASE [ERROR]: prints `wait`, `leave` or `install NAME DIGEST SHA256`.
report() {
  local model
  model="$(attribute ../class/dmi/id sys_vendor) $(attribute ../class/dmi/id product_name)"
  fetch 20 report --post-data "$1"$'\t'"$model"$'\t'"${2:-}"$'\n'"$disks"
}

check_sum() { [ "$1" = "$sha256  -" ] || fail 'the image does not match its checksum'; }

check_source() { check_sum "$(fetch 3600 image | sha256sum)"; }

put_seed() {
  mount_new "$1" 1 vfat
  cat "$WORK/robonet.yaml" >"$WORK/new/robonet.yaml"
  umount "$WORK/new"
}

write_system() {
  fetch 60 seed >"$WORK/robonet.yaml"
  [ -p "$WORK/copy" ] || mkfifo "$WORK/copy"
  sha256sum <"$WORK/copy" >"$WORK/sum" &
  # zstd also reads xz.
  fetch 3600 image | tee "$WORK/copy" | zstd -dc | {
    dd of="$WORK/head" bs=1M count=1 iflag=fullblock status=none
    write_at "$1" "$MIB" oflag=direct
  }
  wait $!
  check_sum "$(<"$WORK/sum")"
  put_seed "$1"
  report written >/dev/null || true
}

wants_to_wait() {
  echo 'roboNet: starting this PC as usual. To install roboNet instead, press Enter now.'
  read -rt $POLL_SECONDS
}

follow_orders() {
  local phase=started silent=0 order name digest has_failed
  disks=$(list_disks)
  while [ $silent -lt $SILENT_POLLS_MAX ]; do
    read -r order name digest sha256 <<<"$(report $phase)"
    if [ -z "$order" ]; then silent=$((silent + 1)); else silent=0; fi
    case $order/$phase in
      install/*)
        has_failed=
        # As a job, because a condition would turn off `set -e` inside it.
        install_on "$name" "$digest" 2>"$WORK/errors" &
        wait $! || has_failed=y
        disks=$(list_disks)
        if [ -z "$has_failed" ]; then
          report finished >/dev/null || true
          return
        fi
        cat "$WORK/errors"
        report failed "$(tr '\t\n' '  ' <"$WORK/errors")" >/dev/null || true
        ;;
      leave/started | wait/started)
        [ "$order" = wait ] || wants_to_wait || return 0
        echo "roboNet: confirm the PC ${SERVER##*/} on the page of your mesh"
        phase=waiting
        ;;
    esac
    sleep $POLL_SECONDS
  done
}
