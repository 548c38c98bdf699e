/** Carries out service plans: systemctl where systemd runs the machine, a supervised process elsewhere. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { createClient } from '#agent/api/client.ts';
import { endWords, forgetEnd, lastEnd } from '#agent/api/last-end.ts';
import {
  CONFIG_DIRECTORY,
  LIVE_FOLDERS_DIRECTORY,
  RUN_DIRECTORY,
  SOCKET_NAME,
  STATE_DIRECTORY,
  UNIT_NAME,
  UNIT_PATH,
} from '#agent/platform/host/paths.ts';
import { copyThisProgram, isThisProgram, serviceCommand } from '#agent/service/executable.ts';
import {
  describeStep,
  planInstall,
  planUninstall,
  planUnmounts,
  type ServiceFacts,
  type ServiceStep,
} from '#agent/service/plan.ts';
import { selfCommand } from '#agent/platform/host/self-command.ts';
import { groupPlan, groupRemovalPlan } from '#agent/service/socket-group.ts';
import { PID_PATH, supervisorPid } from '#agent/service/supervisor-pid.ts';
import { previousPath } from '#provisioner/plan/gate.ts';
import { packagedUnitPath, volumePool } from '#provisioner/target/paths.ts';
import { unitText } from '#provisioner/plan/unit.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { replaceFile } from '#core/node/disk.ts';

const STOP_MS_MAX = 25_000;
const POLL_MS = 50;

export const NO_SYSTEMD_NOTE =
  'systemd is not available: the agent runs under a supervisor until the next reboot; add `robonet agent start` to your boot scripts';

/** Steps of `agent install`. The program and the unit of a Debian package stay as they are. */
export async function installPlan(start: boolean): Promise<readonly ServiceStep[]> {
  const facts = await serviceFacts();
  const command = serviceCommand();
  const [path = ''] = command;
  const unit = facts.packaged && facts.unit !== null ? facts.unit : unitText(command, deviceGroups());
  const copy: readonly ServiceStep[] = facts.packaged || isThisProgram(path) ? [] : [{ kind: 'copy-program', path }];
  return [...copy, ...accessPlan(), ...planInstall(facts, { unitPath: UNIT_PATH, unitName: UNIT_NAME, unit, start })];
}

/**
 * Returns the steps that start the agent before `init` and `join`. An existing service keeps its program and its unit,
 * and an agent that was started by hand is left alone.
 */
export async function setupPlan(isAnswering: boolean): Promise<readonly ServiceStep[]> {
  const facts = await serviceFacts();
  if (isAnswering && !facts.active && !facts.supervised) return [];
  if (facts.systemd ? facts.unit === null : !facts.supervised) return await installPlan(true);
  return [
    ...accessPlan(),
    ...planInstall(
      { ...facts, outdated: false },
      { unitPath: UNIT_PATH, unitName: UNIT_NAME, unit: facts.unit ?? '', start: true },
    ),
  ];
}

function accessPlan(): readonly ServiceStep[] {
  return [
    ...(existsSync(CONFIG_DIRECTORY) ? [] : [{ kind: 'make-directory', path: CONFIG_DIRECTORY } as const]),
    ...groupPlan(),
  ];
}

/** Steps of `agent uninstall`. */
export async function uninstallPlan(purge: boolean): Promise<readonly ServiceStep[]> {
  const [executable = ''] = serviceCommand();
  const leftovers = [
    previousPath(executable),
    ...(purge ? [STATE_DIRECTORY, CONFIG_DIRECTORY, RUN_DIRECTORY] : []),
  ].filter((path) => existsSync(path));
  const liveFolders = existsSync(LIVE_FOLDERS_DIRECTORY) ? LIVE_FOLDERS_DIRECTORY : undefined;
  const group = existsSync(packagedUnitPath) ? [] : groupRemovalPlan();
  return [
    ...planUninstall(await serviceFacts(), { unitPath: UNIT_PATH, unitName: UNIT_NAME, purge: leftovers, liveFolders }),
    ...planUnmounts(readFileSync('/proc/self/mountinfo', 'utf8'), purge ? volumePool : undefined),
    ...group,
  ];
}

/** Do the steps in order and return warnings. A failed step stops the rest, unless the agent can run without it. */
export async function perform(
  steps: readonly ServiceStep[],
  onStep: (step: ServiceStep) => void,
): Promise<readonly string[]> {
  if (steps.length > 0) requireRoot();
  const warnings: string[] = [];
  for (const step of steps) {
    onStep(step);
    try {
      if (step.kind === 'return-folders') warnings.push(...returnFolders(step.path));
      else await performStep(step);
    } catch (error) {
      if (!['change-group', 'make-directory', 'unmount'].includes(step.kind)) throw error;
      warnings.push(`warning: could not ${describeStep(step)}: ${messageOf(error).trim().split('\n').at(-1) ?? ''}`);
    }
  }
  return warnings;
}

/** Starts the installed service, or a supervised process if there is none. */
export async function startService(): Promise<void> {
  requireRoot();
  const facts = await serviceFacts();
  if (facts.active || facts.supervised) return;
  forgetEnd(RUN_DIRECTORY);
  try {
    await performStep(
      facts.systemd && facts.unit !== null
        ? { kind: 'systemctl', arguments: ['start', UNIT_NAME], optional: false }
        : { kind: 'start-supervised' },
    );
  } catch (error) {
    const end = lastEnd(RUN_DIRECTORY);
    if (end === undefined) throw error;
    throw new Fault(ERROR_CODE.systemctlFailed, `the agent did not start: ${endWords(end)}`, {
      cause: error,
      effect: 'The agent is not running.',
      next: end.next,
    });
  }
}

/** Whether the agent runs under systemd or the supervisor. */
export async function isServiceRunning(): Promise<boolean> {
  const { active, supervised } = await serviceFacts();
  return active || supervised;
}

/** Restarts the agent, under systemd or the supervisor. */
export async function restartService(): Promise<void> {
  await stopService();
  await startService();
}

/** Stops the service and waits for the process to exit. Returns false if nothing was running. */
export async function stopService(): Promise<boolean> {
  requireRoot();
  const facts = await serviceFacts();
  if (facts.active) await performStep({ kind: 'systemctl', arguments: ['stop', UNIT_NAME], optional: false });
  if (facts.supervised) await performStep({ kind: 'stop-supervised' });
  return facts.active || facts.supervised;
}

export function hasSystemd(): boolean {
  return existsSync('/run/systemd/system');
}

/**
 * Returns the extra groups of the agent's unit: `tss`, if it exists. Debian gives the TPM to that group, and the agent
 * has no capability to override that. A unit that names a missing group does not start.
 */
function deviceGroups(): readonly string[] {
  return spawnSync('getent', ['group', 'tss']).status === 0 ? ['tss'] : [];
}

async function serviceFacts(): Promise<ServiceFacts> {
  const systemd = hasSystemd();
  const path = [UNIT_PATH, packagedUnitPath].find((candidate) => existsSync(candidate));
  return {
    systemd,
    unit: path === undefined ? null : readFileSync(path, 'utf8'),
    packaged: path === packagedUnitPath,
    enabled: systemd && systemctl(['is-enabled', '--quiet', UNIT_NAME]).status === 0,
    active:
      systemd && ['active', 'activating', 'reloading'].includes(systemctl(['is-active', UNIT_NAME]).stdout.trim()),
    outdated: (await runningBuild()) !== buildIdentity.build,
    supervised: supervisorPid() !== undefined,
  };
}

async function runningBuild(): Promise<string | undefined> {
  try {
    return (await createClient(`${RUN_DIRECTORY}/${SOCKET_NAME}`).call('status', {}, { timeoutMs: 2_000 })).agent.build;
  } catch (error) {
    if (isFault(error)) return undefined;
    throw error;
  }
}

/** Gives the live folders their files back, and returns a warning for each that may lack some. */
function returnFolders(records: string): readonly string[] {
  const words = ['-eu', `${records}/live-folders.sh`, 'uninstall', records];
  const { status, stdout, stderr } = spawnSync('sh', words, { env: cleanEnvironment(), encoding: 'utf8' });
  if (status === 0) return stdout.split('\n').flatMap((line) => (line === '' ? [] : `warning: ${line}`));
  throw new Fault(ERROR_CODE.systemctlFailed, `an app's files were not returned: ${stderr.trim()}`, {
    effect: 'The agent is stopped, but still installed. No data was deleted.',
    next: 'Remove that cause, and run the command again. Or run `robonet agent start`.',
  });
}

async function performStep(step: Exclude<ServiceStep, { kind: 'return-folders' }>): Promise<void> {
  switch (step.kind) {
    case 'write-unit':
      replaceFile(step.path, Buffer.from(step.text), 0o644);
      return;
    case 'copy-program':
      copyThisProgram(step.path);
      return;
    case 'make-directory':
      mkdirSync(step.path, { recursive: true });
      chmodSync(step.path, 0o755);
      return;
    case 'change-group':
      execFileSync(step.argv[0], step.argv.slice(1), { env: cleanEnvironment(), stdio: 'pipe' });
      return;
    case 'remove-file':
    case 'remove-directory':
      rmSync(step.path, { recursive: true, force: true });
      return;
    case 'unmount':
      execFileSync('umount', ['--lazy', step.path], { env: cleanEnvironment(), stdio: 'pipe' });
      return;
    case 'systemctl': {
      const { status, stderr } = systemctl(step.arguments);
      if (status !== 0 && !step.optional)
        throw new Fault(
          ERROR_CODE.systemctlFailed,
          `systemctl ${step.arguments.join(' ')} exited with code ${String(status)}: ${stderr.trim().split('\n')[0] ?? ''}`,
        );
      return;
    }
    case 'start-supervised': {
      const installed = serviceCommand();
      const [program = '', ...words] = existsSync(installed[0] ?? '') ? installed : selfCommand();
      forgetEnd(RUN_DIRECTORY);
      spawn(program, [...words, 'agent', 'supervise'], {
        detached: true,
        stdio: 'ignore',
        cwd: '/',
        env: cleanEnvironment(),
      }).unref();
      await until(() => supervisorPid() !== undefined, 'the supervisor did not start');
      return;
    }
    case 'stop-supervised': {
      const pid = supervisorPid();
      if (pid === undefined) return;
      process.kill(pid, 'SIGTERM');
      await until(() => supervisorPid() === undefined, `the supervised agent (process ${String(pid)}) has not stopped`);
      rmSync(PID_PATH, { force: true });
    }
  }
}

function systemctl(words: readonly string[]): {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
} {
  const { status, stdout, stderr } = spawnSync('systemctl', [...words], { encoding: 'utf8', timeout: 120_000 });
  return { status, stdout: stdout ?? '', stderr: stderr ?? '' };
}

async function until(condition: () => boolean, otherwise: string): Promise<void> {
  const deadline = systemClock.mono() + STOP_MS_MAX;
  while (!condition()) {
    if (systemClock.mono() > deadline)
      throw new Fault(ERROR_CODE.systemctlFailed, `${otherwise} within ${String(STOP_MS_MAX / 1_000)} s`);
    await systemClock.sleep(POLL_MS);
  }
}

// The supervised agent must not inherit a caller's terminal session or Node settings.
function cleanEnvironment(): NodeJS.ProcessEnv {
  return { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/root', LANG: 'C.UTF-8' };
}

/** Throws unless this process runs as root. */
export function requireRoot(): void {
  const uid = process.getuid?.();
  if (uid !== 0) throw new Fault(ERROR_CODE.rootRequired, `user ${String(uid)} may not change the agent's service`);
}
