/** How the agent and the provisioner install Podman, btrfs-progs for volumes, restic for backups, and arping for floating addresses. */

export const PODMAN_PACKAGES = [
  'podman',
  'crun',
  'netavark',
  'aardvark-dns',
  'catatonit',
  'iptables',
  'nftables',
  'btrfs-progs',
  'restic',
  'iputils-arping',
];

/** The provisioner's script for root, on a machine that has no agent yet. It first finishes an installation that a power cut interrupted. A package list that cannot be refreshed may still do. */
export const INSTALL_PODMAN = `export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
command -v apt-get >/dev/null || { echo 'this system has no apt; install Podman 4.3 or later with its own tools' >&2; exit 1; }
dpkg --configure -a >/dev/null 2>&1 </dev/null || true
apt-get -q update >/dev/null </dev/null
apt-get -q -y -o DPkg::Lock::Timeout=300 install --no-install-recommends --no-remove ${PODMAN_PACKAGES.join(' ')} >/dev/null </dev/null`;
