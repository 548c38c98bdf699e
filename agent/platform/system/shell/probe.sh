# shellcheck shell=sh
# Usage: PART. Succeeds if that part of the system works.

# Podman's bridges have addresses too, but no device.
address() {
  for interface in $(ip -o address show up scope global | cut -d ' ' -f 2); do
    [ ! -e "/sys/class/net/$interface/device" ] || return 0
  done
  return 1
}

router() {
  for gateway in $(ip -4 route show default | awk '$2 == "via" { print $3 }'); do
    ! ping -qc 1 -W 3 "$gateway" || return 0
  done
  return 1
}

# Without it, no later update could repair the node.
dns() {
  # shellcheck disable=SC2016
  for host in $(apt-get indextargets --format '$(SITE)' | sed -En 's,^https?://([^/:]+).*,\1,p' | sort -u); do
    ! getent ahosts "$host" || return 0
  done
  return 1
}

# Running containers outlive a broken Podman, so this starts one. catatonit needs no library, and therefore no image.
containers() {
  folder=/var/lib/robonet-probe
  trap 'rm -rf --one-file-system $folder' EXIT
  mkdir -p $folder
  cp "$(command -v catatonit)" $folder/
  timeout -k 10 240 podman run --rm --replace --name=robonet-probe --cgroups=disabled --log-driver=none --rootfs $folder /catatonit --version
}

"$1"
