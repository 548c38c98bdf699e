/** The port to the memory guard, and to the kernel's record of the processes that it has killed for lack of memory. */
import { readFileSync } from 'node:fs';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { Port } from '../machine/machine.ts';
import { sinceBoot } from './fence.ts';
import { MemoryGuard } from './memory-guard.ts';
import { runAsRoot } from './root-script.ts';
import { hasSystemd } from './root-unit.ts';
import { KILLED_UNITS } from './shell/scripts.ts';

const TICK_MS = 10;
const UNIT = /robonet-(?:container|service)-([a-z0-9-]+)(?:\.([^/\s]+))?\.service/g;

export interface Kill {
  /** When the process was killed, in milliseconds since boot. */
  readonly at: number;
  readonly process: string;
  /**
   * True if the process reached its own memory limit, false if the node ran out of memory. Undefined without the
   * kernel's log.
   */
  readonly isAtLimit?: boolean;
  readonly isByGuard?: boolean;
  readonly service: string | undefined;
  readonly container: string | undefined;
}

/** Parses out-of-memory kills from the output of `dmesg`. Without the memory controller, the kernel names no unit. */
export function parseKills(log: string): readonly Kill[] {
  const lines = log.matchAll(/^\[ *([\d.]+)\].* oom-kill:constraint=(\w+)(.*?),task=(.*),pid=\d+/gm);
  return [...lines].map(([, seconds, constraint, groups = '', process = '']) => {
    const [[, service, container] = []] = (groups.split('task_memcg=')[1] ?? '').matchAll(UNIT);
    const isAtLimit = constraint === 'CONSTRAINT_MEMCG';
    return { at: Number(seconds) * SECOND, process, isAtLimit, service, container };
  });
}

/**
 * Takes the output of killed-units.sh. A unit that is being stopped also ends by SIGKILL if it ignores SIGTERM, so an
 * exit counts only if no stop was under way.
 */
export function parseKilledUnits(output: string): readonly Pick<Kill, 'service' | 'container'>[] {
  const stopping = new Set<string>();
  const kills: Pick<Kill, 'service' | 'container'>[] = [];
  for (const line of output.split('\n')) {
    const [[unit, service, container] = []] = line.matchAll(UNIT);
    if (unit === undefined) continue;
    if (line.startsWith('Stopping ')) stopping.add(unit);
    else if (line.startsWith('Stopped ')) stopping.delete(unit);
    else if (!stopping.has(unit)) kills.push({ service, container });
  }
  return kills;
}

export interface MemoryWatch {
  /** Starts the memory guard. Does nothing the second time, or without systemd. */
  startGuard(): Promise<void>;
  /** The guard's last kill in each workload. */
  guardKills(): readonly Kill[];
  /** Returns the kernel's out-of-memory kills, including all since the last call. Empty if there are no new ones. */
  kernelKills(): Promise<readonly Kill[]>;
}

export const MEMORY_WATCH: Port<MemoryWatch> = {
  name: 'the memory guard',
  deadlines: { startGuard: 3 * MINUTE, kernelKills: 3 * MINUTE },
  linux: ({ runDirectory }) => {
    const guard = new MemoryGuard(runDirectory);
    let knownCount: number | undefined;
    return {
      startGuard: () => (hasSystemd() ? guard.start() : Promise.resolve()),
      guardKills: () =>
        guard.kills().map(({ at, unit, process }) => {
          const [[, service, container] = []] = unit.matchAll(UNIT);
          return { at, process, service, container, isAtLimit: false, isByGuard: true };
        }),
      kernelKills: async () => {
        if (!hasSystemd()) return [];
        const count = Number(/^oom_kill (\d+)/m.exec(readFileSync('/proc/vmstat', 'latin1'))?.[1] ?? 0);
        const kills = count === (knownCount ?? 0) ? [] : await readKernelLog(knownCount !== undefined);
        knownCount = count;
        return kills;
      },
    };
  },
};

/**
 * Reads out-of-memory kills from the kernel's log. If the log is unreadable or names no unit, a recent kill is found
 * from the units themselves.
 */
async function readKernelLog(isRecent: boolean): Promise<readonly Kill[]> {
  const log = await runAsRoot({ script: 'dmesg 2>/dev/null | grep -F oom-kill: || :', words: [] });
  // A node in a container sees its host's log, also from before its own start.
  const startTicks = Number(readFileSync('/proc/1/stat', 'latin1').split(' ')[21]);
  const kills = parseKills(log).filter(({ at }) => at >= startTicks * TICK_MS);
  if (isRecent && !log.includes('task_memcg=')) {
    const units = parseKilledUnits(await runAsRoot({ script: KILLED_UNITS, words: [] }));
    for (const unit of units) kills.push({ at: sinceBoot(), process: '', ...unit });
  }
  return kills;
}
