/** One service under the fake service manager: starts its processes in order, and replaces those that an update changes. */
import { type WithheldContainer, withheldContainers } from '#agent/platform/workloads/container-devices.ts';
import { specsOf } from '#agent/platform/workloads/container-plan.ts';
import { startOrder } from '#agent/platform/workloads/container-spec.ts';
import { PARTLY_STOPPED, type ProcessState, type ServiceWorkload } from '#agent/platform/workloads/workloads.ts';
import type { JobState } from '#agent/platform/workloads/containers.ts';
import { FakeProcess, type ProcessHost } from './process.ts';
import type { Program } from './programs.ts';

const FAILED_CHECK = 'unhealthy: its health check exited with code 1';
const LAUNCH_MS = 300;
const MEMORY_BYTES = 20 * 1024 ** 2;

export class FakeService<Running extends Program> {
  workload: ServiceWorkload;
  /** In the order in which they start. */
  processes: readonly FakeProcess<Running>[] = [];
  /** Why the starter gave up. The next inspection reports it. */
  failure: string | undefined;
  /** Those at fault in the last inspection. */
  failing: readonly FakeProcess<Running>[] | undefined;
  cpuSeconds = 0;
  /** The last job of each name. */
  readonly jobs = new Map<string, JobState>();
  readonly address: string;
  readonly #host: ProcessHost<Running>;
  readonly #pid: number;
  /** Defined while the starter runs. */
  #cancelStarter: (() => void) | undefined;
  #isUnfinished = false;
  #withheld: readonly WithheldContainer[] = [];

  constructor(host: ProcessHost<Running>, workload: ServiceWorkload, serial: number) {
    this.#host = host;
    this.workload = workload;
    this.#pid = 1_000 * serial;
    this.address = `10.89.${serial % 256}.2`;
  }

  start(next: ServiceWorkload): void {
    this.stop(this.changedBy(next));
    const needsNoStart = (process: FakeProcess<Running>): boolean =>
      process.state() === 'completed' && !process.isRepeating
        ? next.version === this.workload.version || next.repeated?.includes(process.name) !== true
        : !['waiting', 'failed'].includes(process.state());
    const kept = this.processes.filter(needsNoStart);
    const { unstarted = [] } = next;
    const all = next.group === undefined ? [''] : startOrder(specsOf(next.group));
    const names = all.filter((name) => !unstarted.includes(name));
    const running = [...kept.map(({ name }) => name), ...unstarted];
    this.#withheld =
      next.group === undefined ? [] : withheldContainers(specsOf(next.group), next.missingDevices, running);
    for (const process of kept) process.restarts = 0;
    this.processes = names.map(
      (name) => kept.find((each) => each.name === name) ?? new FakeProcess(this.#host, next, name),
    );
    for (const process of this.processes)
      if (next.finished?.includes(process.name) === true && !kept.includes(process)) process.markFinished();
    this.workload = next;
    this.failure = undefined;
    this.#isUnfinished = next.group !== undefined;
    if (next.group === undefined) this.processes[0]?.launch();
    else this.#continueStart();
  }

  changedBy(next: ServiceWorkload): readonly FakeProcess<Running>[] {
    return this.processes.filter(({ name, workload }) => {
      const fingerprint = workload.fingerprints?.get(name);
      return fingerprint === undefined || fingerprint !== next.fingerprints?.get(name);
    });
  }

  stop(processes = this.processes, how: 'stopped' | 'killed' = 'stopped'): void {
    this.#cancelStarter?.();
    this.#cancelStarter = undefined;
    this.#isUnfinished = true;
    for (const process of processes.toReversed()) process.end(how);
  }

  inspect(): ProcessState {
    const inState = (...states: readonly string[]): FakeProcess<Running>[] =>
      this.processes.filter((each) => states.includes(each.state()));
    const down = inState('restarting', 'failed');
    const allUnready = inState('waiting', 'starting', 'unhealthy').filter((each) => !this.#isWithheld(each));
    const [unready] = allUnready;
    const isOtherwiseReady = !this.#isUnfinished && down.length === 0;
    const awaitsOnlyUptime =
      unready !== undefined && isOtherwiseReady && allUnready.every((each) => each.lacksOnlyUptime());
    const restarts = this.processes.reduce((sum, each) => sum + each.restarts, 0);
    this.failing = [down, inState('unhealthy'), inState('starting')]
      .find(({ length }) => length > 0)
      ?.filter((each) => !down.includes(each) || each.spec?.restartsMax === undefined);
    const finished = inState('completed').flatMap(({ name, isRepeating }) => (isRepeating ? [] : name));
    const ofStarter = this.#isUnfinished ? 'its containers are starting' : undefined;
    return {
      version: this.#isUnfinished && this.#cancelStarter === undefined ? PARTLY_STOPPED : this.workload.version,
      pid: down.length === 0 ? this.#pid + restarts : 0,
      restarts,
      exit: (down[0] ?? this.processes.find((each) => each.spec && each.restarts > 0))?.exit,
      usage: {
        cpuSeconds: this.cpuSeconds,
        memoryBytes: MEMORY_BYTES * this.processes.filter(({ program }) => program).length,
      },
      ...(this.workload.group && {
        containers: this.processes.map((each) => ({ name: each.name, state: each.state() })),
        figures: Object.fromEntries(
          this.processes.map(({ name, program, restarts, uptimeMs }) => [
            name,
            {
              cpuSeconds: this.cpuSeconds / this.processes.length,
              memoryBytes: program ? MEMORY_BYTES : 0,
              restarts,
              uptimeMs,
            },
          ]),
        ),
        ...(this.workload.unstarted && { unstarted: this.workload.unstarted }),
        ...(this.#withheld.length > 0 && { withheld: this.#withheld }),
        ...(finished.length > 0 && { finished }),
        ...(awaitsOnlyUptime && { awaitsOnlyUptime }),
        notListening: inState('running', 'healthy')
          .filter(({ program, spec }) => program?.httpStatus === null && spec?.network !== 'host')
          .map(({ name }) => ({ name, why: `container ${name} does not listen` })),
        unready:
          ofStarter ??
          (unready && `container ${unready.name} is ${unready.state().replace('unhealthy', FAILED_CHECK)}`),
      }),
    };
  }

  #isWithheld({ name }: FakeProcess<Running>): boolean {
    return this.#withheld.some(({ container }) => container === name);
  }

  #continueStart(): void {
    this.#cancelStarter = this.#host.after(LAUNCH_MS, () => {
      this.#cancelStarter = undefined;
      const [next, ...later] = this.processes.filter((each) => each.state() === 'waiting' && !this.#isWithheld(each));
      try {
        if (next !== undefined && !this.#mayLaunch(next)) return this.#continueStart();
        next?.launch();
        if (later.length > 0) return this.#continueStart();
        this.#isUnfinished = false;
      } catch (error) {
        this.failure = (error as Error).message;
      }
      this.#host.onChange(this.workload.name);
    });
  }

  /** Throws if it waits in vain. */
  #mayLaunch({ spec }: FakeProcess<Running>): boolean {
    return this.processes.every((other) => {
      const condition = spec?.dependsOn?.[other.name] ?? 'started';
      const isMet = condition === 'healthy' ? other.program?.isHealthy() === true : other.state() === 'completed';
      if (condition === 'started' || isMet) return true;
      if (other.state() !== 'failed') return false;
      other.end('stopped');
      throw new Error(
        `container ${other.name} did not ${condition === 'healthy' ? 'become healthy' : 'complete successfully'}`,
      );
    });
  }
}
