/** Starts a shell with root's capabilities, which the agent's unit lacks. Under systemd it is a unit of its own. */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { type Spawned, spawnConfined } from '../sandbox/execution.ts';
import { SANDBOX_LIMITS } from '../sandbox/limits.ts';
import { inProcessGroup } from '../sandbox/process-group.ts';
import { PATH } from '../sandbox/sandbox.ts';
import { killLeftovers } from '../sandbox/systemd-run.ts';
import { attachedUnit } from '../sandbox/systemd-sandbox.ts';

const ERROR_CHARACTERS_MAX = 500;

export interface RootUnit {
  readonly child: Spawned;
  /** Resolves when the command has ended: to its error if it failed, and otherwise to undefined. */
  readonly ended: Promise<Error | undefined>;
}

/**
 * Resolves once the root scripts of an earlier agent are killed. One of them might still be copying into a folder that
 * this agent uses.
 */
let leftoversKilled: Promise<void> | undefined;

export const hasSystemd = (): boolean => existsSync('/run/systemd/system');

/** The end of a script's standard error, as one line. */
export const scriptError = (stderr: string, exit: string): Error =>
  new Error(stderr.slice(-ERROR_CHARACTERS_MAX).trim().replaceAll('\n', '; ') || `a script ${exit}`);

/** Starts a command with root's capabilities. With `confinedTo`, it has no network and can write only that folder. */
export async function startRootUnit(
  command: readonly string[],
  confinedTo?: string,
  limits: readonly string[] = [],
): Promise<RootUnit> {
  if (hasSystemd()) {
    leftoversKilled ??= killLeftovers('robonet-root-*.service');
    await leftoversKilled.catch((error: unknown) => {
      leftoversKilled = undefined;
      throw error;
    });
  }
  const confinement =
    confinedTo === undefined
      ? []
      : ['ProtectSystem=strict', `ReadWritePaths="${confinedTo}"`, 'RestrictAddressFamilies=AF_UNIX'];
  // Without default dependencies it can also start during a shutdown.
  const properties = ['DefaultDependencies=no', 'LogLevelMax=notice', ...confinement, ...limits];
  const name = `robonet-root-${randomBytes(8).toString('hex')}.service`;
  const child = spawnConfined(
    hasSystemd()
      ? attachedUnit({ name, description: 'roboNet storage', properties, command }, undefined)
      : inProcessGroup({ argv: command, cwd: '/', environment: { PATH, LANG: 'C.UTF-8' } }, SANDBOX_LIMITS.graceMs),
    true,
  );
  let stderr = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr = (stderr + text).slice(-ERROR_CHARACTERS_MAX);
  });
  const ended = child.exited.then(
    (code) => (code === 0 ? undefined : scriptError(stderr, child.describeExit())),
    (error: unknown) => new Error(String(error)),
  );
  return { child, ended };
}
