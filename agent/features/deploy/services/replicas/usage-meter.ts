/** Turns the CPU times of successive inspections into shares of a core. Pure. */
import type { ProcessState } from '#agent/platform/workloads/workloads.ts';
import type { ReplicaStatus } from '../public/schemas.ts';

export type Usage = Pick<ReplicaStatus, 'cpuPercent' | 'memoryBytes' | 'containers'>;

export class UsageMeter {
  usage: Usage = {};
  #last: { readonly at: number; readonly running: ProcessState } | undefined;

  observe(running: ProcessState | undefined, at: number): void {
    const last = this.#last;
    const percentOf = (seconds: number | undefined, before: number | undefined): number | undefined =>
      last === undefined || seconds === undefined || before === undefined
        ? undefined
        : Math.max(0, Math.round((1e6 * (seconds - before)) / Math.max(1, at - last.at)) / 10);
    const containers = running?.containers?.map(({ name, state }) => {
      const { cpuSeconds, ...figures } = running.figures?.[name] ?? {};
      return { name, state, ...figures, cpuPercent: percentOf(cpuSeconds, last?.running.figures?.[name]?.cpuSeconds) };
    });
    this.usage = {
      ...(running?.usage && {
        cpuPercent: percentOf(running.usage.cpuSeconds, last?.running.usage?.cpuSeconds),
        memoryBytes: running.usage.memoryBytes,
      }),
      ...(containers && { containers }),
    };
    this.#last = running && { at, running };
  }
}
