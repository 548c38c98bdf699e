/** Reports the processes that the kernel has killed for lack of memory, with their container or service. */
import { readFile } from 'node:fs/promises';
import type { Problem } from '#agent/platform/feature.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { runAsRoot } from '#agent/platform/workloads/root-script.ts';
import { hasSystemd } from '#agent/platform/workloads/root-unit.ts';
import { DAY, SECOND } from '#core/time/time.ts';

const REPORTED_MS = DAY;
const TICK_MS = 10;

interface Kill {
  /** Since boot. */
  readonly at: number;
  readonly process: string;
  /** Its own limit was reached, not the end of the node's memory. */
  readonly isAtLimit: boolean;
  readonly service: string | undefined;
  readonly container: string | undefined;
}

/** Takes the output of `dmesg`. Without the memory controller, the kernel names no unit. */
export function parseKills(log: string): readonly Kill[] {
  const lines = log.matchAll(/^\[ *([\d.]+)\].* oom-kill:constraint=(\w+)(.*?),task=(.*),pid=\d+/gm);
  return [...lines].map(([, seconds, constraint, groups = '', process = '']) => {
    const [, service, container] =
      /task_memcg=.*?\/robonet-(?:container|service)-([a-z0-9-]+)(?:\.([^/]+))?\.service/.exec(groups) ?? [];
    const isAtLimit = constraint === 'CONSTRAINT_MEMCG';
    return { at: Number(seconds) * SECOND, process, isAtLimit, service, container };
  });
}

export class MemoryKills {
  #count = 0;
  /** The last kill of each container, service or other process. */
  readonly #kills = new Map<string, Kill>();

  /** Reads the kernel's log only when its count of kills has grown. */
  async check(): Promise<void> {
    if (!hasSystemd()) return;
    const count = Number(/^oom_kill (\d+)/m.exec(await readFile('/proc/vmstat', 'latin1'))?.[1] ?? 0);
    if (count === this.#count) return;
    const log = await runAsRoot({ script: 'dmesg 2>/dev/null | grep -F oom-kill: || :', words: [] });
    // A node in a container sees its host's log, also from before its own start.
    const startTicks = Number((await readFile('/proc/1/stat', 'latin1')).split(' ')[21]);
    for (const kill of parseKills(log)) if (kill.at >= startTicks * TICK_MS) this.#kills.set(subjectOf(kill), kill);
    this.#count = count;
  }

  /** `services` are those on this node. A task that reached its own limit has reported that itself. */
  problems(services: readonly string[]): readonly Problem[] {
    return [...this.#kills].flatMap(([subject, { at, isAtLimit, service }]): Problem[] => {
      const isRelevant = service === undefined ? !isAtLimit : services.includes(service);
      if (!isRelevant || sinceBoot() - at > REPORTED_MS) return [];
      const text = isAtLimit
        ? `${subject} ran out of memory at its limit, and was killed`
        : `the node ran out of memory, and the kernel killed ${subject}`;
      const next = `${isAtLimit ? 'Raise its limit' : 'Find the largest user with `robonet top`, and limit it'} with \`mem_limit\` or --memory. This is listed for a day.`;
      return [{ code: 'OUT_OF_MEMORY', severity: 'warning', subject, text, next }];
    });
  }
}

function subjectOf({ process, service, container }: Kill): string {
  if (service === undefined) return `the process ${process}`;
  return container === undefined ? `service ${service}` : `container ${container} of ${service}`;
}
