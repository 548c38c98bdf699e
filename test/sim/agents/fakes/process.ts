/** One container or command under the fake service manager, through its restarts. */
import { healthCheckOf, resolverOf } from '#agent/platform/workloads/container-arguments.ts';
import { specsOf } from '#agent/platform/workloads/container-plan.ts';
import { type ContainerSpec, mustKeepRunning } from '#agent/platform/workloads/container-spec.ts';
import type { ContainerStatus, HealthCheck } from '#agent/platform/workloads/containers.ts';
import { type Exit, exitCodeOf } from '#agent/platform/workloads/exit.ts';
import type { ServiceWorkload } from '#agent/platform/workloads/workloads.ts';
import type { FakeHost } from './host.ts';
import type { Program, ProgramContext, ProgramFactory } from './programs.ts';

const UPTIME_MS_MIN = 2_000;
/** As in shell/container.sh. */
const THAW_POLL_MS = 250;

export interface ProcessHost<Running extends Program> extends Pick<FakeHost, 'after'> {
  readonly createProgram: ProgramFactory<Running>;
  /** Throws if a folder is missing. */
  mount(workload: ServiceWorkload, spec: ContainerSpec | undefined): ProgramContext['volumes'];
  onChange(service: string): void;
  isFrozen(service: string): boolean;
}

export class FakeProcess<Running extends Program> {
  readonly name: string;
  readonly workload: ServiceWorkload;
  readonly spec: ContainerSpec | undefined;
  readonly check: HealthCheck | undefined;
  /** Undefined while nothing runs. */
  program: Running | undefined;
  exit: Exit | undefined;
  /** Without those after a completed run. */
  restarts = 0;
  /** True from a completed run until a failure, if its policy restarts it. */
  isRepeating = false;
  readonly #host: ProcessHost<Running>;
  #state: ContainerStatus['state'] = 'waiting';
  /** Counts starts and ends, so that the timers and the exit of an earlier run do nothing. */
  #run = 0;
  #launchedAt = 0;
  #cancelVerdict: (() => void) | undefined;

  constructor(host: ProcessHost<Running>, workload: ServiceWorkload, name: string) {
    const container = workload.group?.containers[name];
    this.#host = host;
    this.name = name;
    this.workload = workload;
    this.spec = container?.spec;
    this.check = container && healthCheckOf(container.spec, container.image, resolverOf(workload.secrets ?? {}));
  }

  get uptimeMs(): number | undefined {
    return this.program && Math.round(performance.now() - this.#launchedAt);
  }

  /** Also runs the health check. It is unhealthy once the checks have failed for all their retries. */
  state(): ContainerStatus['state'] {
    const { check, program } = this;
    if (check === undefined || program === undefined || ['starting', 'completed'].includes(this.#state))
      return this.#state;
    if (program.isHealthy()) {
      this.#cancelVerdict?.();
      this.#cancelVerdict = undefined;
      this.#state = 'healthy';
    } else {
      const graceMs = check.retries * check.intervalMs + (this.#state === 'running' ? check.startPeriodMs : 0);
      this.#cancelVerdict ??= this.#after(graceMs, () => this.#enter('unhealthy'));
    }
    return this.#state === 'running' ? 'starting' : this.#state;
  }

  /** Whether it would be ready if it had been up for the minimum time. */
  lacksOnlyUptime(): boolean {
    const { check, program, spec } = this;
    if (this.#state !== 'starting' || program === undefined) return false;
    const listens = program.httpStatus !== null || spec?.network === 'host';
    return listens && (check === undefined || program.isHealthy());
  }

  /** Throws if a volume's folder is missing. */
  launch(): void {
    const { workload, spec } = this;
    const resolve = resolverOf(workload.secrets ?? {});
    const variables = spec === undefined ? { ...workload.environment, ...workload.secrets } : (spec.environment ?? {});
    const volumes = this.#host.mount(workload, spec);
    const run = ++this.#run;
    this.#launchedAt = performance.now();
    const exit = (code: number): void => {
      if (run === this.#run) this.#onExit({ kind: 'exited', code });
    };
    this.#state = this.isRepeating ? 'completed' : 'starting';
    const needsUptime = workload.isResumed !== true || run > 1;
    if (needsUptime) this.#after(UPTIME_MS_MIN, () => this.#enter('running'));
    else this.#state = 'running';
    try {
      const program = this.#host.createProgram({
        service: workload.name,
        version: workload.version,
        container: spec && this.name,
        image: spec?.image,
        command: spec?.command?.map(resolve) ?? workload.command,
        environment: Object.fromEntries(Object.entries(variables).map(([key, value]) => [key, resolve(value)])),
        volumes,
        exit,
      });
      if (run === this.#run) this.program = program;
    } catch {
      exit(1);
    }
  }

  /** Nothing restarts it. */
  end(how: 'stopped' | 'killed'): void {
    const { program } = this;
    this.#run += 1;
    this.program = undefined;
    this.#cancelVerdict = undefined;
    this.#state = 'waiting';
    this.isRepeating = false;
    program?.onEnd(how);
  }

  /** As if it had exited with 0. */
  markFinished(): void {
    this.#state = 'completed';
  }

  /** As the kernel does. The restart policy applies. */
  crash(): void {
    if (this.program === undefined) return;
    this.end('killed');
    this.#onExit({ kind: 'killed', signal: 'KILL' });
  }

  #onExit(exit: Exit): void {
    const { restart = 'always', restartsMax = Infinity } = this.spec ?? {};
    const hasFailed = exitCodeOf(exit) !== 0;
    this.program = undefined;
    this.end('killed');
    this.exit = { ...exit, container: this.spec && this.name };
    const isRestarted = restart === 'always' || (restart === 'on-failure' && hasFailed);
    const { group } = this.workload;
    const hasCompleted = !hasFailed && group !== undefined && !mustKeepRunning(this.name, specsOf(group));
    this.isRepeating = hasCompleted && isRestarted;
    if (!isRestarted || this.restarts >= restartsMax) return this.#enter(hasCompleted ? 'completed' : 'failed');
    this.#after(this.workload.restartMs, () => this.#restart());
    this.#enter(hasCompleted ? 'completed' : 'restarting');
  }

  #restart(): void {
    const waitsForThaw = this.spec !== undefined && this.#host.isFrozen(this.workload.name);
    if (waitsForThaw) return void this.#after(THAW_POLL_MS, () => this.#restart());
    this.restarts += Number(!this.isRepeating);
    try {
      this.launch();
    } catch {
      this.#onExit({ kind: 'exited', code: 125 });
    }
  }

  #enter(state: ContainerStatus['state']): void {
    this.#state = state;
    if (this.spec !== undefined) this.#host.onChange(this.workload.name);
  }

  #after(delayMs: number, work: () => void): () => void {
    const run = this.#run;
    return this.#host.after(delayMs, () => {
      if (run === this.#run) work();
    });
  }
}
