/** Reports the processes that the kernel or the memory guard has killed for lack of memory, with their container or service. */
import { readFile } from 'node:fs/promises';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { MemoryGuard } from '#agent/platform/workloads/memory-guard.ts';
import { runAsRoot } from '#agent/platform/workloads/root-script.ts';
import { hasSystemd } from '#agent/platform/workloads/root-unit.ts';
import { DAY, MINUTE, SECOND } from '#core/time/time.ts';

const REPORTED_MS = DAY;
const TICK_MS = 10;

/**
 * For a node whose kernel log is closed or names no unit. Prints the units that count a kill in their control group, or
 * have just ended by SIGKILL. A container's unit ends a moment after its process.
 */
const KILLED_UNITS = `grep -rls '^oom_kill [1-9]' --include=memory.events --include=memory.oom_control /sys/fs/cgroup/system.slice/robonet-* /sys/fs/cgroup/memory/system.slice/robonet-* || :
sleep 5; journalctl -q -o cat --since=-20s _PID=1 | grep -E 'Main process exited.*status=(137|9/KILL)' || :`;
const UNIT = /robonet-(?:container|service)-([a-z0-9-]+)(?:\.([^/\s]+))?\.service/g;

interface Kill {
  /** Since boot. */
  readonly at: number;
  readonly process: string;
  /** Its own limit was reached, not the end of the node's memory. Undefined without the kernel's log. */
  readonly isAtLimit?: boolean;
  readonly isByGuard?: boolean;
  readonly service: string | undefined;
  readonly container: string | undefined;
}

/** Takes the output of `dmesg`. Without the memory controller, the kernel names no unit. */
export function parseKills(log: string): readonly Kill[] {
  const lines = log.matchAll(/^\[ *([\d.]+)\].* oom-kill:constraint=(\w+)(.*?),task=(.*),pid=\d+/gm);
  return [...lines].map(([, seconds, constraint, groups = '', process = '']) => {
    const [[, service, container] = []] = (groups.split('task_memcg=')[1] ?? '').matchAll(UNIT);
    const isAtLimit = constraint === 'CONSTRAINT_MEMCG';
    return { at: Number(seconds) * SECOND, process, isAtLimit, service, container };
  });
}

/** Also true for a minute afterwards, while programs read their evicted pages from the disk again. */
export function lacksMemory({ members, clock, runDirectory }: Platform): boolean {
  if (new MemoryGuard(runDirectory).kills().some(({ at }) => sinceBoot() - at < MINUTE)) return true;
  return members
    .self()
    .conditions.filter(({ kind }) => kind === 'memory-low')
    .some(({ severity, until }) =>
      until === null ? severity === 'critical' : Math.abs(clock.now().wall - until) < MINUTE,
    );
}

export class MemoryKills {
  #count: number | undefined;
  /** The last kill of each container, service or other process. */
  readonly #kills = new Map<string, Kill>();
  readonly #guard: MemoryGuard;

  constructor(runDirectory: string) {
    this.#guard = new MemoryGuard(runDirectory);
  }

  /** Also starts the guard, once the node has a replica. */
  async check(hasReplicas: boolean): Promise<void> {
    if (!hasSystemd()) return;
    for (const { at, unit, process } of this.#guard.kills()) {
      const [[, service, container] = []] = unit.matchAll(UNIT);
      this.#add({ at, process, service, container, isAtLimit: false, isByGuard: true });
    }
    await Promise.all([hasReplicas ? this.#guard.start() : Promise.resolve(), this.#readKernelLog()]);
  }

  #add(kill: Kill): void {
    const subject = subjectOf(kill);
    if (kill.at >= (this.#kills.get(subject)?.at ?? 0)) this.#kills.set(subject, kill);
  }

  /** Only when the kernel's count of kills has grown. */
  async #readKernelLog(): Promise<void> {
    const count = Number(/^oom_kill (\d+)/m.exec(await readFile('/proc/vmstat', 'latin1'))?.[1] ?? 0);
    const earlier = this.#count;
    if (count === 0) this.#count = 0;
    if (count === this.#count) return;
    const log = await runAsRoot({ script: 'dmesg 2>/dev/null | grep -F oom-kill: || :', words: [] });
    // A node in a container sees its host's log, also from before its own start.
    const startTicks = Number((await readFile('/proc/1/stat', 'latin1')).split(' ')[21]);
    const kills = parseKills(log).filter(({ at }) => at >= startTicks * TICK_MS);
    if (earlier !== undefined && !log.includes('task_memcg=')) {
      const units = (await runAsRoot({ script: KILLED_UNITS, words: [] })).matchAll(UNIT);
      for (const [, service, container] of units) kills.push({ at: sinceBoot(), process: '', service, container });
    }
    for (const kill of kills) this.#add(kill);
    this.#count = count;
  }

  /** `services` are those on this node. A task that reached its own limit has reported that itself. */
  problems(services: readonly string[]): readonly Problem[] {
    return [...this.#kills].flatMap(([subject, { at, isAtLimit, isByGuard, service }]): Problem[] => {
      const isRelevant = service === undefined ? isAtLimit === false : services.includes(service);
      if (!isRelevant || sinceBoot() - at > REPORTED_MS) return [];
      const text =
        isAtLimit !== false
          ? `${subject} ran out of memory, and the kernel killed a process in it`
          : `the node ran out of memory, and ${isByGuard === true ? 'roboNet' : 'the kernel'} killed ${subject}`;
      const next = `${isAtLimit === true ? 'Raise its limit' : 'Check `robonet top`, and adjust the limits'} with \`mem_limit\` or --memory. This is listed for a day.`;
      return [{ code: 'OUT_OF_MEMORY', severity: 'warning', subject, text, next }];
    });
  }
}

function subjectOf({ process, service, container }: Kill): string {
  if (service === undefined) return `the process ${process}`;
  return container === undefined ? `service ${service}` : `container ${container} of ${service}`;
}
