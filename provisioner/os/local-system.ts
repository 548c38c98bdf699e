/** What differs between Linux, macOS and Windows on the machine that runs `provision`. */
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';

export interface LocalSystem {
  /** Whether /sys/class/net describes the network interfaces. */
  readonly sysfs: boolean;
  /** Whether the tools that edit disk images and list block devices can be installed. */
  readonly diskTools: boolean;
  /** Commands that print the IPv4 neighbour table, in order of preference. */
  readonly neighbourCommands: readonly (readonly string[])[];
  /** The SSH agent to try when SSH_AUTH_SOCK is not set. */
  readonly defaultSshAgent: string | null;
  /** Whether OpenSSH supports ControlMaster. */
  readonly sshMultiplexing: boolean;
  readonly processGroups: boolean;
  /** Advice for a machine without `ssh`. */
  readonly installOpenSsh: string;
  /** A temporary folder whose path is short enough for sockets. */
  socketFolder(): string;
  socketPath(folder: string, name: string): string;
}

const linux: LocalSystem = {
  sysfs: true,
  diskTools: true,
  neighbourCommands: [
    ['ip', '-4', 'neigh', 'show'],
    ['cat', '/proc/net/arp'],
  ],
  defaultSshAgent: null,
  sshMultiplexing: true,
  processGroups: true,
  installOpenSsh: 'Install the OpenSSH client (`sudo apt install openssh-client`), then run again.',
  // A socket path holds 104 bytes on macOS, and OpenSSH appends 17 to ours.
  socketFolder: () => (tmpdir().length <= 56 ? tmpdir() : '/tmp'),
  socketPath: (folder, name) => join(folder, name),
};

const macos: LocalSystem = {
  ...linux,
  sysfs: false,
  diskTools: false,
  neighbourCommands: [['/usr/sbin/arp', '-an']],
  installOpenSsh: 'Add /usr/bin, which holds `ssh`, to the PATH, then run again.',
};

const windows: LocalSystem = {
  sysfs: false,
  diskTools: false,
  neighbourCommands: [['arp', '-a']],
  defaultSshAgent: '\\\\.\\pipe\\openssh-ssh-agent',
  sshMultiplexing: false,
  processGroups: false,
  installOpenSsh: 'Install "OpenSSH Client" under Settings > Optional features, then run again.',
  socketFolder: tmpdir,
  socketPath: (folder, name) => `\\\\.\\pipe\\${basename(folder)}-${name}`,
};

export const localSystem: LocalSystem =
  process.platform === 'win32' ? windows : process.platform === 'darwin' ? macos : linux;
