/** Control groups that the agent manages itself, on a machine without systemd. */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { type GroupPlace, refusalOf } from './group-places.ts';

const RETRY_MS = 200;
/**
 * A shell script that enters the control groups as root, and then runs the command. Without privileges, the command
 * cannot leave them.
 */
const ENTER =
  'while [ "$1" != -- ]; do echo 0 > "$1/cgroup.procs" || { echo "the command was not started: it cannot enter its control group" >&2; exit 126; }; shift; done; shift; exec "$@"';

/** Values by file name, for both cgroup versions. A group has only the files of its own controllers. */
type Limits = Readonly<Record<string, number | string>>;

export function memoryLimits(bytes: number): Limits {
  return {
    'memory.max': bytes,
    'memory.swap.max': 0,
    'memory.limit_in_bytes': bytes,
    'memory.memsw.limit_in_bytes': bytes,
    'memory.swappiness': 0,
  };
}

/** Enables the controllers, and removes the groups that an earlier agent left. */
export function prepareGroups(places: readonly GroupPlace[], prefix: string): void {
  for (const { folder, controllers } of places) {
    const handedDown = join(folder, 'cgroup.subtree_control');
    // One by one, because the CPU controller is refused where real-time programs run.
    if (existsSync(handedDown)) for (const name of controllers) refusalOf(() => writeFileSync(handedDown, `+${name}`));
    for (const name of readdirSync(folder)) {
      const [, agent] = new RegExp(`^${prefix}-(\\d+)-`).exec(name) ?? [];
      if (agent !== undefined && (Number(agent) === process.pid || !existsSync(`/proc/${agent}`)))
        remove(join(folder, name));
    }
  }
}

/** A command's control group, with one folder in each cgroup hierarchy. */
export class ControlGroup {
  readonly #folders: readonly string[];

  constructor(places: readonly GroupPlace[], prefix: string) {
    const name = `${prefix}-${String(process.pid)}-${randomBytes(6).toString('hex')}`;
    this.#folders = places.map(({ folder }) => join(folder, name));
  }

  /** Creates the group, and returns the words that start a command inside it. */
  create(limits: Limits, onFailure: () => void): readonly string[] {
    const refusal = refusalOf(() => {
      for (const folder of this.#folders) mkdirSync(folder, { mode: 0o755 });
      this.limit(limits);
    });
    if (refusal === undefined) return ['/bin/sh', '-c', ENTER, 'sh', ...this.#folders, '--'];
    onFailure();
    throw new Fault(
      ERROR_CODE.sandboxUnavailable,
      `this node cannot make a control group for the command (${refusal})`,
      {
        next: inTerminal('Run `robonet doctor` there, and restart its agent.'),
      },
    );
  }

  limit(limits: Limits): void {
    for (const folder of this.#folders)
      for (const [file, value] of Object.entries(limits))
        if (existsSync(join(folder, file))) writeFileSync(join(folder, file), String(value));
  }

  signal(signal: NodeJS.Signals, except?: number): void {
    for (const folder of this.#folders)
      refusalOf(() => {
        const pids = readFileSync(join(folder, 'cgroup.procs'), 'utf8').split('\n').map(Number);
        for (const pid of pids) if (pid > 0 && pid !== except) refusalOf(() => process.kill(pid, signal));
      });
  }

  /**
   * Removes the group, and returns whether that succeeded now. A busy group is removed when its last process has
   * exited.
   */
  remove(): boolean {
    return this.#folders.map(remove).every(Boolean);
  }
}

function remove(folder: string): boolean {
  const refusal = refusalOf(() => rmdirSync(folder));
  if (refusal === 'EBUSY') systemClock.after(RETRY_MS, () => remove(folder)).unref();
  return refusal === undefined;
}
