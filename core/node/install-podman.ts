/** What the agent and the provisioner install: Podman, btrfs-progs for volumes, restic for backups, and arping for floating addresses. */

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
