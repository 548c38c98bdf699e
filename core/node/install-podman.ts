/** How the agent and the provisioner install Podman, btrfs-progs for volumes, restic for backups, and arping for floating addresses. */
import { APT_FUNCTIONS } from './shell/scripts.ts';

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

/** The provisioner's script for root, on a machine that has no agent yet. */
export const INSTALL_PODMAN = `${APT_FUNCTIONS}set -eu
command -v apt-get >/dev/null || { echo 'this system has no apt; install Podman 4.3 or later with its own tools' >&2; exit 1; }
in_turn install_packages --no-install-recommends ${PODMAN_PACKAGES.join(' ')} >/dev/null`;
