/** Corrects the defaults in which Podman gives a container more than Docker does. Pure. */
import type { ContainerSpec } from './container-spec.ts';
import type { LoadedImage } from './containers.ts';

const DOCKER_CAPABILITIES =
  'AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW SETFCAP SETGID SETPCAP SETUID SYS_CHROOT';
const OTHER_CAPABILITIES = `AUDIT_CONTROL AUDIT_READ BLOCK_SUSPEND BPF CHECKPOINT_RESTORE DAC_READ_SEARCH IPC_LOCK IPC_OWNER
  LEASE LINUX_IMMUTABLE MAC_ADMIN MAC_OVERRIDE NET_ADMIN NET_BROADCAST PERFMON SYSLOG SYS_ADMIN SYS_BOOT SYS_MODULE SYS_NICE
  SYS_PACCT SYS_PTRACE SYS_RAWIO SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG WAKE_ALARM`;

const addsCapabilities = ({ addCapabilities = [] }: ContainerSpec): boolean => addCapabilities.length > 0;

/**
 * Returns the capabilities that Podman treats as the default, which only root has. `--cap-add` would give a capability
 * to the container's user, whoever that is.
 */
function defaultCapabilitiesOf(spec: ContainerSpec): readonly string[] {
  const defaults = DOCKER_CAPABILITIES.split(' ');
  if (!addsCapabilities(spec)) return defaults;
  const namesOf = (typed: readonly string[] = []): readonly string[] =>
    typed.map((name) => name.toUpperCase().replace(/^CAP_/, ''));
  const added = namesOf(spec.addCapabilities);
  const dropped = namesOf(spec.dropCapabilities);
  const withoutDropped = (names: readonly string[]): string[] => names.filter((name) => !dropped.includes(name));
  if (added.includes('ALL')) return withoutDropped([...defaults, ...OTHER_CAPABILITIES.split(/\s+/)]);
  return [...new Set([...(dropped.includes('ALL') ? [] : withoutDropped(defaults)), ...added])];
}

/** Returns a container's containers.conf, with the defaults that Podman takes only from a file. */
export const settingsFileOf = (spec: ContainerSpec): string => `[containers]
default_capabilities = ${JSON.stringify(defaultCapabilitiesOf(spec))}
default_sysctls = []
shm_size = "67108864"
env = ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"]
`;

/**
 * Returns the options of `podman create` without those that `settingsFileOf` replaces, and with read-only mounts where
 * `--read-only` would mount writable ones. `--read-only-tmpfs=false` would also protect /dev/shm, which Docker does not.
 */
export function withDockerDefaults(
  options: readonly string[],
  spec: ContainerSpec,
  { volumes }: LoadedImage,
): readonly string[] {
  const kept = options.filter((option) => !addsCapabilities(spec) || !/^--cap-(?:add|drop)=/.test(option));
  if (spec.readOnly !== true) return kept;
  const targets = [...(spec.mounts ?? []).map(({ target }) => target), ...volumes];
  const isMounted = (folder: string): boolean => targets.some((target) => `${folder}/`.startsWith(`${target}/`));
  // In some images /var/tmp is a link to /tmp.
  const folders = ['/run', ...(isMounted('/tmp') ? [] : ['/tmp', '/var/tmp'])].filter((folder) => !isMounted(folder));
  return [...kept, ...folders.map((folder) => `--tmpfs=${folder}:ro`)];
}
