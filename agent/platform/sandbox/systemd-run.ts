/** The one builder of `systemd-run` command lines. It knows what this machine's systemd supports. */
import { spawnSync } from 'node:child_process';
import { lstatSync, readlinkSync } from 'node:fs';
import { systemClock } from '../time/clock.ts';
import { outputOf } from './execution.ts';
import { carryOut, PATH } from './sandbox.ts';

/** The first version with the `@system-service` system call group. */
export const SYSTEMD_VERSION_MIN = 239;
/** The first version that hides other users' processes. */
export const PROTECT_PROC_VERSION = 247;
const TYPE_EXEC_VERSION = 240;

/** The version that introduced each newer property. systemd-run refuses a property that it does not know. */
const INTRODUCED: Readonly<Record<string, number>> = {
  LogRateLimitIntervalSec: 240,
  LogRateLimitBurst: 240,
  ProtectHostname: 242,
  OOMPolicy: 243,
  ProtectKernelLogs: 244,
  ProtectClock: 245,
  ProtectProc: PROTECT_PROC_VERSION,
  ProcSubset: PROTECT_PROC_VERSION,
  PrivateIPC: 248,
  ExecPaths: 248,
  BindLogSockets: 257,
};
const RETRY_MS = 200;
const LEFTOVER_POLLS_MAX = 25;

export interface TransientUnit {
  /** The unit's name. systemd chooses one if it is absent. */
  readonly name?: string;
  readonly description: string;
  /**
   * How the unit runs. `attached` and `detached` units run once: systemd refuses to restart them (as needrestart would)
   * and so also to stop them, so use `unitKiller`. An `attached` unit has the caller's standard streams and exit code,
   * which needs D-Bus.
   */
  readonly mode: 'attached' | 'detached' | 'supervised';
  readonly properties?: readonly string[];
  readonly variables?: Readonly<Record<string, string>>;
  /**
   * The program and its arguments. In a `supervised` unit they must contain no `$`, because `daemon-reload` escapes
   * that a second time.
   */
  readonly command: readonly string[];
}

let installedVersion: number | undefined;

/**
 * Returns the installed systemd version. Returns Infinity if systemctl reports none, so that no protection is dropped
 * by mistake.
 */
export function systemdVersion(): number {
  if (installedVersion !== undefined) return installedVersion;
  const { stdout } = spawnSync('systemctl', ['--version'], { encoding: 'utf8', env: { PATH }, timeout: 10_000 });
  const [, version] = /^systemd (\d+)/.exec(stdout) ?? [];
  if (version === undefined) return Infinity;
  installedVersion = Number(version);
  return installedVersion;
}

export function systemdRun(
  { name, description, mode, properties = [], variables = {}, command }: TransientUnit,
  version = systemdVersion(),
): readonly string[] {
  const supported = properties.filter(
    (property) => (INTRODUCED[property.slice(0, property.indexOf('='))] ?? 0) <= version,
  );
  return [
    ...[
      'systemd-run',
      '--quiet',
      '--collect',
      `--description=${description}`,
      ...(name === undefined ? [] : [`--unit=${name}`]),
    ],
    ...(mode === 'attached'
      ? ['--pipe', '--wait', ...(version >= TYPE_EXEC_VERSION ? ['--service-type=exec'] : [])]
      : []),
    ...[...supported, ...(mode === 'supervised' ? [] : ['RefuseManualStop=yes'])].map(
      (property) => `--property=${property}`,
    ),
    ...Object.entries(variables).map(([variable, value]) => `--setenv=${variable}=${value}`),
    '--',
    // systemd expands variables in a command, and reads `$$` as `$`.
    ...command.map((word) => word.replaceAll('$', '$$$$')),
  ];
}

/**
 * Returns a function that stops a unit. It sends SIGTERM to `whom`, and after the grace period SIGKILL to all
 * processes, until `hasEnded` returns true.
 */
export function unitKiller(name: string, whom: 'all' | 'main', graceMs: number, hasEnded: () => boolean): () => void {
  const kill = (): void => {
    if (!hasEnded()) carryOut(['systemctl', 'kill', '--signal=KILL', name], () => systemClock.after(RETRY_MS, kill));
  };
  let killer: NodeJS.Timeout | undefined;
  const terminate = async (): Promise<void> => {
    if (hasEnded()) return;
    const { code } = await outputOf(['systemctl', 'kill', `--kill-who=${whom}`, '--signal=TERM', name]);
    killer ??= systemClock.after(graceMs, kill).unref();
    // A unit that is about to start cannot be signalled yet.
    if (code !== 0) systemClock.after(RETRY_MS, () => void terminate());
  };
  return graceMs === 0 ? kill : () => void terminate();
}

/**
 * Returns a unit's invocation id, which differs for each run and is empty between runs. It comes from the links that
 * systemd keeps for the journal.
 */
export function invocationOf(unit: string): string {
  const link = `/run/systemd/units/invocation:${unit}`;
  try {
    return lstatSync(link, { throwIfNoEntry: false }) === undefined ? '' : readlinkSync(link);
  } catch {
    // The unit has just ended.
    return '';
  }
}

/** The names of the units that match the pattern and have not ended. */
export async function listUnits(pattern: string): Promise<readonly string[]> {
  const { code, stdout, stderr } = await outputOf([
    'systemctl',
    'list-units',
    '--plain',
    '--no-legend',
    '--full',
    pattern,
  ]);
  if (code !== 0) throw new Error(`systemctl failed: ${stderr.trim()}`);
  return stdout.match(/robonet-\S+\.service(?= +loaded)/g) ?? [];
}

/** Kills the units that an earlier agent left, and waits briefly for them to go. */
export async function killLeftovers(pattern: string): Promise<void> {
  for (let polls = 0; polls < LEFTOVER_POLLS_MAX && (await listUnits(pattern)).length > 0; polls += 1) {
    await outputOf(['systemctl', 'kill', '--signal=KILL', pattern]);
    await systemClock.sleep(RETRY_MS);
  }
}
