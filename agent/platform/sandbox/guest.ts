/** Hides the machine's name from the task of a federated mesh. systemd can set a unit's host name only from version 258. */
import { withVariables } from './become.ts';
import type { TransientUnit } from './systemd-run.ts';

/** A command prefix that sets the host name to `localhost`, which resolves on every machine. It needs CAP_SYS_ADMIN. */
export const WITH_GUEST_NAME: readonly string[] = [
  'unshare',
  '--uts',
  '/bin/sh',
  '-c',
  'hostname localhost && exec "$@"',
  'sh',
];

const DROP_CAPABILITIES = ['setpriv', '--ambient-caps=-all', '--inh-caps=-all', '--bounding-set=-all'];
const CAPABILITIES = 'CAP_SYS_ADMIN CAP_SETPCAP';
const REPLACED = /^(?:CapabilityBoundingSet|RestrictNamespaces)=/;
const PATHS_WITH_NAMES = ['/etc/hostname', '/etc/ssh', '/etc/robonet', '/run/avahi-daemon', '/var/log', '/boot'];

export const GUEST_HOSTS = '127.0.0.1 localhost\n::1 localhost\n';

type Unit = Pick<TransientUnit, 'properties' | 'variables' | 'command'>;

/**
 * Changes a systemd unit so that its task cannot learn the machine's name. The task's variables are set after the
 * capabilities are dropped, so that its PATH and LD_PRELOAD gain nothing.
 */
export function guestUnit(
  { properties = [], variables = {}, command }: Unit,
  hostsFile: string,
  runDirectory: string,
): Unit {
  return {
    properties: [
      ...properties.filter((property) => !REPLACED.test(property)),
      `CapabilityBoundingSet=${CAPABILITIES}`,
      `AmbientCapabilities=${CAPABILITIES}`,
      'RestrictNamespaces=uts',
      'SystemCallFilter=sethostname',
      `BindReadOnlyPaths=${hostsFile}:/etc/hosts`,
      ...[...PATHS_WITH_NAMES, runDirectory].map((path) => `InaccessiblePaths=-${path}`),
    ],
    variables: {},
    command: [...WITH_GUEST_NAME, ...DROP_CAPABILITIES, ...withVariables(variables), ...command],
  };
}
