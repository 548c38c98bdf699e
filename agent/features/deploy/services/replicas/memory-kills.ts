/** Reports the processes that the kernel or the memory guard has killed for lack of memory, with their container or service. */
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { DAY, MINUTE } from '#core/time/time.ts';
import { type Kill, MEMORY_WATCH, type MemoryWatch } from '#agent/platform/workloads/memory-watch.ts';

const REPORTED_MS = DAY;

/**
 * Whether this node is critically low on memory, or was within the last minute, while programs still read their evicted
 * pages from the disk.
 */
export function lacksMemory({ members, clock, machine }: Platform): boolean {
  if (
    machine
      .use(MEMORY_WATCH)
      .guardKills()
      .some(({ at }) => sinceBoot() - at < MINUTE)
  )
    return true;
  return members
    .self()
    .conditions.filter(({ kind }) => kind === 'memory-low')
    .some(({ severity, until }) =>
      until === null ? severity === 'critical' : Math.abs(clock.now().wall - until) < MINUTE,
    );
}

export class MemoryKills {
  /** The last kill of each container, service or other process. */
  readonly #kills = new Map<string, Kill>();
  readonly #watch: MemoryWatch;

  constructor({ machine }: Platform) {
    this.#watch = machine.use(MEMORY_WATCH);
  }

  /**
   * Collects the latest kills by the kernel and the memory guard. Also starts the guard, once the node has a replica.
   */
  async check(hasReplicas: boolean): Promise<void> {
    for (const kill of this.#watch.guardKills()) this.#add(kill);
    await Promise.all([hasReplicas ? this.#watch.startGuard() : Promise.resolve(), this.#readKernelLog()]);
  }

  #add(kill: Kill): void {
    const subject = subjectOf(kill);
    if (kill.at >= (this.#kills.get(subject)?.at ?? 0)) this.#kills.set(subject, kill);
  }

  async #readKernelLog(): Promise<void> {
    for (const kill of await this.#watch.kernelKills()) this.#add(kill);
  }

  /**
   * Returns a problem for each kill of the last day. `services` names the services on this node. A task that reached
   * its own limit is left out, because it has reported that itself.
   */
  problems(services: readonly string[]): readonly Problem[] {
    return [...this.#kills].flatMap(([subject, { at, isAtLimit, isByGuard, service }]): Problem[] => {
      const isRelevant = service === undefined ? isAtLimit === false : services.includes(service);
      if (!isRelevant || sinceBoot() - at > REPORTED_MS) return [];
      const text =
        isAtLimit !== false
          ? `${subject} ran out of memory, and the kernel killed a process in it`
          : `the node ran out of memory, and ${isByGuard === true ? 'roboNet' : 'the kernel'} killed ${subject}`;
      const next = advise`${isAtLimit === true ? 'Raise its limit' : 'Check which apps use the memory, and adjust their limits'} with \`mem_limit\`. ${inTerminal('For a service, use --memory.')} This is listed for a day.`;
      return [{ code: 'OUT_OF_MEMORY', severity: 'warning', subject, text, ...next }];
    });
  }
}

function subjectOf({ process, service, container }: Kill): string {
  if (service === undefined) return `the process ${process}`;
  return container === undefined ? `service ${service}` : `container ${container} of ${service}`;
}
