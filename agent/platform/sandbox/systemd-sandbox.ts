/**
 * The sandbox under systemd: each command is a transient service with its own user, control group and view of the file system. The agent has no
 * capabilities, but systemd accepts its requests because its uid is 0.
 */
import { createHash } from 'node:crypto';
import { chmodSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SECOND } from '#core/time/time.ts';
import { SANDBOX_LIMITS as LIMITS } from './limits.ts';
import { type Confined, PATH, type Sandbox, wordsOf, type SandboxCommand } from './sandbox.ts';
import { refusalOf } from './group-places.ts';
import { GUEST_HOSTS, guestUnit } from './guest.ts';
import { killLeftovers, systemdRun, type TransientUnit, unitKiller } from './systemd-run.ts';
import { sandboxedUnit, writePasswd } from './systemd-unit.ts';

/** The home folder of a sandboxed command. It is private to each unit, and removed with it. */
const HOME = '/tmp';
const PASSWD_FILE = 'task-passwd';
const HOSTS_FILE = 'guest-hosts';
const IGNORING_SIGTERM = ['/bin/sh', '-c', 'trap "" TERM; exec "$@"', 'sh'];

const PROPERTIES = [
  `TasksMax=${String(LIMITS.processesMax)}`,
  'CPUWeight=20',
  'OOMPolicy=continue',
  `TimeoutStopSec=${String(LIMITS.graceMs)}ms`,
];

/** Opens the systemd sandbox, after ending the commands that an earlier agent left. */
export async function openSystemdSandbox(runDirectory: string, hasMemoryController: boolean): Promise<Sandbox> {
  await killLeftovers('robonet-task-*.service');
  // A failure is ignored, because commands also run without this file.
  refusalOf(() => writePasswd(join(runDirectory, PASSWD_FILE), HOME));
  refusalOf(() => {
    writeFileSync(join(runDirectory, HOSTS_FILE), GUEST_HOSTS);
    chmodSync(join(runDirectory, HOSTS_FILE), 0o644);
  });
  return (order) => systemdSandbox(order, runDirectory, hasMemoryController);
}

/** Prepares a command to run as a transient systemd service. Exported for its test. */
export function systemdSandbox(
  order: SandboxCommand,
  runDirectory: string,
  hasMemoryController: boolean = true,
): Confined {
  // A task's id gives access to its result, and any user can list unit names.
  const unit = `robonet-task-${createHash('sha256').update(order.id).digest('hex').slice(0, 16)}.service`;
  // systemd enforces the timeout even if the agent is killed.
  const secondsMax = Math.ceil((order.timeoutMs + LIMITS.graceMs) / SECOND) + 5;
  // As in a terminal, SIGPIPE must end `yes` in `yes | head`.
  const properties = [...PROPERTIES, `RuntimeMaxSec=${String(secondsMax)}`, 'IgnoreSIGPIPE=no'];
  const secretsFile = join(runDirectory, `${unit}.env`);
  const confined = sandboxedUnit({
    ...order,
    home: HOME,
    passwdFile: join(runDirectory, PASSWD_FILE),
    secretsFile,
    hasMemoryController,
    properties,
  });
  const plain = { ...confined, command: wordsOf(order) };
  const wrapped = order.isGuest === true ? guestUnit(plain, join(runDirectory, HOSTS_FILE), runDirectory) : plain;
  const attached = attachedUnit(
    { ...wrapped, name: unit, description: 'a command of the mesh' },
    order.secrets && secretsFile,
  );
  return order.runsWhileAgentStops === true ? { ...attached, argv: [...IGNORING_SIGTERM, ...attached.argv] } : attached;
}

/**
 * Prepares a unit that runs with the caller's standard streams. Its command must begin with the shell of `wordsOf`:
 * when that exits, systemd stops the other processes.
 */
export function attachedUnit(
  unit: Omit<TransientUnit, 'mode'> & { readonly name: string },
  secretsFile: string | undefined,
): Confined {
  let hasEnded = false;
  return {
    argv: systemdRun({ ...unit, mode: 'attached' }),
    cwd: '/',
    environment: { PATH, LANG: 'C.UTF-8' },
    outlivesLauncher: true,
    stop: unitKiller(unit.name, 'main', LIMITS.graceMs, () => hasEnded),
    cleanUp: () => {
      hasEnded = true; // systemd has removed the control group and its processes
      if (secretsFile !== undefined) rmSync(secretsFile, { force: true });
    },
  };
}
