/** The strict sandbox without systemd: bubblewrap in a control group. It starts as root, so it needs no user namespaces. */
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../../time/clock.ts';
import { PLUGIN_UIDS } from '../accounts.ts';
import { becomeSandboxUser, signalGroup, withVariables } from '../become.ts';
import { ControlGroup, memoryLimits, prepareGroups } from '../control-groups.ts';
import { type GroupPlace, refusalOf } from '../group-places.ts';
import { PATH } from '../sandbox.ts';
import { seccompFilter } from './seccomp.ts';
import {
  ENVIRONMENT,
  groupsOf,
  ownerDigest,
  SCRATCH,
  type StrictCommand,
  type StrictSandbox,
  SYSTEM_PATHS,
  UNIT_PREFIX,
} from './strict-sandbox.ts';

/** The number of processes that bubblewrap itself needs: its monitor and its init process. */
const OWN_TASKS = 2;
const CPU_PERIOD_US = 100_000;
const NAMESPACES = [
  '--unshare-pid',
  '--unshare-net',
  '--unshare-ipc',
  '--unshare-uts',
  '--unshare-cgroup-try',
  '--die-with-parent',
  '--new-session',
];

let isPrepared = false;

export function openBubblewrap(
  places: readonly GroupPlace[],
  hasMemoryController: boolean,
  directory: string,
): StrictSandbox {
  if (!isPrepared) prepareGroups(places, UNIT_PREFIX);
  isPrepared = true;
  const filter = join(directory, 'seccomp.bpf');
  writeFileSync(filter, seccompFilter(process.arch === 'arm64' ? 'arm64' : 'x64'));
  return (order) => {
    const group = new ControlGroup(places, UNIT_PREFIX);
    let killer: NodeJS.Timeout | undefined;
    const cleanUp = (): void => {
      clearTimeout(killer);
      group.signal('SIGKILL');
      group.remove();
    };
    const cpu = order.cpuPercent === null ? {} : cpuLimits(order.cpuPercent);
    const enter = group.create(
      { ...memoryLimits(order.memoryBytes), 'pids.max': order.tasks + OWN_TASKS, ...cpu },
      cleanUp,
    );
    const limits = [
      'prlimit',
      '--core=0',
      `--fsize=${String(order.fileBytes)}`,
      ...(hasMemoryController || order.limitsOwnData ? [] : [`--data=${String(order.memoryBytes)}`]),
    ];
    const bwrap = [
      '/bin/sh',
      '-c',
      'exec "$@" 3<"$0"',
      filter,
      'bwrap',
      '--seccomp',
      '3',
      ...NAMESPACES,
      ...fileSystem(order),
      '--clearenv',
    ];
    return {
      argv: [
        ...enter,
        ...withOwnFolders(order),
        ...limits,
        ...bwrap,
        ...becomeSandboxUser(uidOf(order), groupsOf(order)),
        ...withVariables(ENVIRONMENT),
        ...order.command,
      ],
      cwd: '/',
      environment: { PATH },
      limitCpu: (percent) => Promise.resolve(void refusalOf(() => group.limit(cpuLimits(percent)))),
      stop: (monitor) => {
        group.signal('SIGTERM', monitor);
        killer ??= systemClock.after(order.graceMs, () => signalGroup(monitor, 'SIGKILL'));
      },
      cleanUp,
    };
  };
}

function cpuLimits(percent: number): Record<string, string | number> {
  const quota = (CPU_PERIOD_US * percent) / 100;
  return { 'cpu.max': `${String(quota)} ${String(CPU_PERIOD_US)}`, 'cpu.cfs_quota_us': quota };
}

function fileSystem({ mounts, read, devices, scratchBytes, workdir }: StrictCommand): readonly string[] {
  return [
    ...['--proc', '/proc', '--dev', '/dev'],
    ...[...SYSTEM_PATHS, ...read].flatMap((path) => bind('--ro-bind-try', path, path)),
    ...devices.flatMap((path) => bind('--dev-bind-try', path, path)),
    ...mounts.flatMap(({ from, to, isWritable = false }) => bind(isWritable ? '--bind' : '--ro-bind', from, to)),
    ...(scratchBytes === 0 ? [] : ['--perms', '1777', '--size', String(scratchBytes), '--tmpfs', SCRATCH]),
    ...['--remount-ro', '/dev', '--remount-ro', '/', '--chdir', workdir],
  ];
}

/**
 * Returns the bubblewrap arguments for a bind mount. They create the parent folders explicitly, because bubblewrap
 * would make them accessible only to root.
 */
function bind(option: string, from: string, to: string): readonly string[] {
  const parents = [...to.matchAll(/(?<=.)\//g)].flatMap(({ index }) => ['--dir', to.slice(0, index)]);
  return [...parents, option, from, to];
}

/** Returns a command prefix that gives the writable folders to the command's uid, if they have another owner. */
function withOwnFolders(order: StrictCommand): readonly string[] {
  const uid = uidOf(order);
  const script = `chown -hR ${String(uid)}:${String(uid)} -- "$0"; exec "$@"`;
  return order.mounts
    .filter(({ from, isWritable }) => isWritable === true && statSync(from).uid !== uid)
    .flatMap(({ from }) => ['/bin/sh', '-c', script, from]);
}

export function uidOf(order: StrictCommand): number {
  return PLUGIN_UIDS.first + (ownerDigest(order).readUInt32BE() % (PLUGIN_UIDS.last - PLUGIN_UIDS.first + 1));
}
