/** The strict sandbox as a transient systemd service with an empty root folder. */
import { randomBytes } from 'node:crypto';
import { chmodSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { deviceNodes } from '../accounts.ts';
import { outputOf } from '../execution.ts';
import { refusalOf } from '../group-places.ts';
import { PATH } from '../sandbox.ts';
import { killLeftovers, systemdRun, unitKiller } from '../systemd-run.ts';
import { ISOLATION } from '../systemd-unit.ts';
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

/**
 * A shell that wraps the command. It survives SIGTERM, turns a signal into an exit code, and counts as one process
 * against the limit.
 */
const SHELL = ['/bin/sh', '-c', 'trap : TERM; "$@"; exit $?', 'sh'];
/**
 * The shortest stop timeout of a unit. systemd reports a failure if killed processes take longer than the timeout to
 * exit.
 */
const STOP_MS_MIN = 1_000;
/**
 * The empty folders that a unit mounts as its root and as /sys. Only a bind mount takes precedence over the sysfs that
 * MountAPIVFS adds, and ProtectControlGroups needs its folder to exist.
 */
const EMPTY_FOLDERS = ['root', 'sys', 'sys/fs', 'sys/fs/cgroup'];
const STRICT = [
  'PrivateNetwork=yes',
  'PrivateIPC=yes',
  // systemd 247 has no PrivateIPC.
  'SystemCallFilter=~shmget shmat msgget msgsnd msgrcv semget semop mq_open',
  'ProtectHostname=yes',
  'MountAPIVFS=yes',
  'BindLogSockets=no',
  'ProcSubset=pid',
  'TemporaryFileSystem=/run:ro',
  'InaccessiblePaths=-+/tmp -+/var/tmp -+/dev/shm -+/dev/mqueue -+/dev/hugepages',
  'SystemCallFilter=~@privileged @resources @mount @debug @obsolete @keyring socket io_uring_setup userfaultfd process_vm_readv process_vm_writev',
  'MemorySwapMax=0',
  'LimitCORE=0',
  'OOMPolicy=continue',
  // Kills what the command leaves running as soon as it exits.
  'KillMode=mixed',
];

let leftoversStopped: Promise<void> | undefined;

/** Opens the strict sandbox under systemd, after stopping the units that an earlier agent left. */
export async function openSystemd(hasMemoryController: boolean, directory: string): Promise<StrictSandbox> {
  leftoversStopped ??= killLeftovers(`${UNIT_PREFIX}-*.service`);
  await leftoversStopped;
  return (order) => {
    const unit = `${UNIT_PREFIX}-${randomBytes(8).toString('hex')}.service`;
    const folder = join(directory, unit);
    for (const name of EMPTY_FOLDERS) {
      mkdirSync(join(folder, name), { recursive: true });
      chmodSync(join(folder, name), 0o755);
    }
    const properties = [
      ...ISOLATION,
      ...STRICT,
      `RootDirectory=${folder}/root`,
      `BindReadOnlyPaths="${folder}/sys":/sys`,
      ...accessOf(order),
      ...limitsOf(order),
      ...(hasMemoryController || order.limitsOwnData ? [] : [`LimitDATA=${String(order.memoryBytes)}`]),
    ];
    const description = `roboNet plugin ${order.owner}`;
    let hasEnded = false;
    return {
      argv: systemdRun({
        name: unit,
        description,
        mode: 'attached',
        properties,
        variables: ENVIRONMENT,
        command: [...SHELL, ...order.command],
      }),
      cwd: '/',
      environment: { PATH, LANG: 'C.UTF-8' },
      limitCpu: async (percent) => {
        await outputOf(['systemctl', 'set-property', '--runtime', unit, `CPUQuota=${String(percent)}%`]);
      },
      stop: unitKiller(unit, 'all', order.graceMs, () => hasEnded),
      cleanUp: () => {
        hasEnded = true;
        refusalOf(() => rmSync(folder, { recursive: true, force: true }));
      },
    };
  };
}

function accessOf(order: StrictCommand): readonly string[] {
  const { mounts, read, devices, mayWriteDevices, scratchBytes, workdir } = order;
  return [
    `User=robonet-p${ownerDigest(order).toString('hex', 0, 6)}`,
    ...groupsOf(order).map((gid) => `SupplementaryGroups=${String(gid)}`),
    ...[...SYSTEM_PATHS, ...read].map((path) => `BindReadOnlyPaths=-"${path}"`),
    ...mounts.map(
      ({ from, to, isWritable = false }) => `${isWritable ? 'BindPaths' : 'BindReadOnlyPaths'}="${from}":"${to}"`,
    ),
    ...devices.map((path) => `BindPaths=-${path}`),
    ...deviceNodes({ devices }).map((path) => `DeviceAllow=${path} ${mayWriteDevices ? 'rw' : 'r'}`),
    ...(scratchBytes === 0 ? [] : [`TemporaryFileSystem=${SCRATCH}:size=${String(scratchBytes)},mode=1777`]),
    `WorkingDirectory=${workdir}`,
  ];
}

function limitsOf({ memoryBytes, fileBytes, tasks, cpuPercent, graceMs }: StrictCommand): readonly string[] {
  return [
    `MemoryMax=${String(memoryBytes)}`,
    `LimitFSIZE=${String(fileBytes)}`,
    `TasksMax=${String(tasks + 1)}`,
    ...(cpuPercent === null ? [] : [`CPUQuota=${String(cpuPercent)}%`]),
    `TimeoutStopSec=${String(Math.max(STOP_MS_MIN, graceMs))}ms`,
  ];
}
