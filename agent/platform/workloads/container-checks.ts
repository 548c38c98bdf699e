/** Runs the health checks of one service's containers, and checks that they can resolve each other. */
import { join } from 'node:path';
import { decode, encode, RECURSION_DESIRED } from 'dns-packet';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { systemClock } from '../time/clock.ts';
import { runtimeRecordOf } from './container-exec.ts';
import type { ServiceFolder } from './container-folder.ts';
import type { PlannedContainer } from './container-plan.ts';
import type { HealthCheck } from './containers.ts';
import { hasLoadedSince } from './podman.ts';
import { CHECKS_SCRIPT } from './shell/scripts.ts';
import { podmanName, seconds } from './container-arguments.ts';
import { runInTurn } from './container-shell.ts';
import { wasPausedWithin } from './pause.ts';

type Timing = Omit<HealthCheck, 'command'>;
type State = 'starting' | 'healthy' | 'unhealthy';

/** Time between checks while the last one has not passed. */
const FIRST_CHECKS_MS = 2 * SECOND;
const DNS_TIMING: Timing = { intervalMs: 10 * SECOND, timeoutMs: 10 * SECOND, startPeriodMs: 0, retries: 3 };
/** The longest time for which the passing DNS checks of the node's other services replace a service's own. */
const SHARED_DNS_MS = MINUTE;

/**
 * The most commands that one health check runs. Each limits its own time, and the check also fails if no shell runs
 * them in time.
 */
const COMMANDS_MAX = 3;
const SHELL_MS_MAX = 60 * SECOND;

/** The exit code of `timeout`. */
const TIMED_OUT = '124';

const RESPONSE_BYTES = 1_500;
const CHECKS = ['bash', '-c', CHECKS_SCRIPT, 'bash'];

export interface MonitorHost {
  /** Called when a service's start has ended, and when the result of a check changes. */
  onChange(service: string): void;
  /** Whether the fence has paused the service at any time in the last `ms`. */
  wasFrozenWithin(service: string, ms: number): boolean;
}

interface Progress {
  /** Identifies the processes that are checked. The checks start over when it changes. */
  readonly instance: string;
  readonly since: number;
  /** The monotonic time at which the next check is due. Infinity while a check runs. */
  dueAt: number;
  failures: number;
  state: State;
  /** The command that runs a health check without Podman. Null if there is none. */
  direct?: readonly string[] | null;
}

/** When a DNS check of any service on the node last passed, in monotonic time. All services share one DNS server. */
const dnsPassedAt = new WeakMap<MonitorHost, number>();

const succeeds = (command: readonly string[]): Promise<boolean> =>
  runInTurn(command).then(
    () => true,
    () => false,
  );

/** Reads the command of a container's health check. Undefined if the folder does not record it. */
function commandOf(folder: ServiceFolder, container: string): readonly string[] | undefined {
  const json = folder.read(`${container}.check`);
  return json === undefined ? undefined : (JSON.parse(json) as readonly string[]);
}

/**
 * Runs the checks of one service's containers. Each method starts a check if one is due, and returns the state from
 * earlier checks.
 */
export class ContainerChecks {
  readonly #folder: ServiceFolder;
  readonly #progress = new Map<string, Progress>();
  readonly #service: string;
  readonly #host: MonitorHost;

  constructor(service: string, folder: ServiceFolder, host: MonitorHost) {
    this.#service = service;
    this.#folder = folder;
    this.#host = host;
  }

  /**
   * Returns a container's health, and starts a check if one is due. Podman takes several times as long as its OCI
   * runtime, and logs each command to its database and the journal. So the runtime checks a healthy container, and
   * Podman decides whenever that fails.
   */
  health(container: string, pid: string, timing: Timing): State {
    const check = async (progress: Progress): Promise<boolean> => {
      if (progress.state === 'healthy' && progress.failures === 0) {
        progress.direct ??= await this.#prepareDirect(container, timing).catch(() => null);
        if (progress.direct !== null && (await succeeds(progress.direct))) return true;
      }
      return succeeds([...CHECKS, 'silently', ...this.#folder.script(`${container}.sh`, 'check')]);
    };
    const log = (): void =>
      void succeeds(this.#folder.script(`${container}.sh`, 'log_check', this.failureOf(container)));
    return this.#poll(`health of ${container}`, pid, timing, check, log);
  }

  /** Describes how a container's last failed check ended. Its command and output are private, and go only to the log. */
  failureOf(container: string): string {
    const code = this.#folder.read(`${container}.failed-check`)?.split('\n').at(-1);
    if (code === undefined) return 'failed';
    return code === TIMED_OUT ? 'timed out' : `exited with code ${code}`;
  }

  /**
   * Builds a command that runs the health check through the OCI runtime, without Podman. The check gets the user,
   * capabilities and environment of the container's main process, as under Docker.
   */
  async #prepareDirect(container: string, { timeoutMs }: Timing): Promise<readonly string[] | null> {
    const folder = this.#folder;
    const args = commandOf(folder, container);
    if (args === undefined) return null;
    const { runtime, id, process } = runtimeRecordOf(folder, container) ?? (await this.#describe(container, timeoutMs));
    if (process === undefined || !folder.exists) return null;
    const file = `${container}.process`;
    folder.writeText(file, JSON.stringify({ ...process, args, terminal: false }));
    return [...CHECKS, 'run_directly', seconds(timeoutMs), runtime, id, join(folder.path, file)];
  }

  /** Asks Podman how it has started a container. */
  async #describe(container: string, timeoutMs: number): Promise<{ runtime: string; id: string; process?: object }> {
    const output = String(await runInTurn([...CHECKS, 'describe', podmanName(this.#service, container)], timeoutMs));
    const [runtime = '', id = ''] = output.split(/\s/, 2);
    const { process } = JSON.parse(output.slice(output.indexOf('\n'))) as { readonly process: object };
    return { runtime, id, process };
  }

  /**
   * Checks that the containers can resolve each other's names. The queries come from inside a container's network
   * namespace, so that the node's firewall is tested too.
   */
  names(running: readonly PlannedContainer[]): State {
    const members = running.filter(({ hostNumber }) => hostNumber !== undefined);
    const asker = members.find(({ hasOwnFirewall }) => hasOwnFirewall !== true);
    if (members.length < 2 || asker === undefined) return 'healthy';
    const pidOf = ({ name }: PlannedContainer): string => this.#folder.read(`${name}.pid`) ?? '';
    // A container that completes must not make the service unready again.
    const instance = members
      .filter(({ isPermanent }) => isPermanent)
      .map(pidOf)
      .join();
    if (this.#canSkipNames(instance)) return 'healthy';
    return this.#poll('names', instance, DNS_TIMING, async () => {
      const gateway = this.#folder.read('gateway') ?? '';
      const queries = members.map(({ name }) =>
        encode({ type: 'query', flags: RECURSION_DESIRED, questions: [{ type: 'A', name }] }).toString('base64'),
      );
      const command = [...CHECKS, 'resolve', seconds(DNS_TIMING.timeoutMs), gateway, ...queries];
      const responses = await runInTurn(['nsenter', `--target=${pidOf(asker)}`, '--net', ...command]);
      const packets = members.map((_, index) => decode(responses.subarray(index * RESPONSE_BYTES)));
      const resolves = members.every(({ name, hostNumber }) => {
        const { answers = [] } =
          packets.find(({ questions }) => questions?.[0]?.name.toLowerCase() === name.toLowerCase()) ?? {};
        return answers.some((each) => each.type === 'A' && each.data === gateway.replace(/\d+$/, String(hostNumber)));
      });
      if (resolves) dnsPassedAt.set(this.#host, systemClock.mono());
      return resolves;
    });
  }

  /**
   * Whether this service's last DNS check has passed, and so has another service's since. A failure of the DNS server
   * ends the skipping for all services at once.
   */
  #canSkipNames(instance: string): boolean {
    const own = this.#progress.get('names');
    if (own?.instance !== instance || own.state !== 'healthy' || own.failures > 0) return false;
    const now = systemClock.mono();
    const isOwnRecent = now < own.dueAt - DNS_TIMING.intervalMs + SHARED_DNS_MS;
    return isOwnRecent && now < (dnsPassedAt.get(this.#host) ?? -Infinity) + DNS_TIMING.intervalMs;
  }

  /**
   * Starts a check if it is due, and returns the current state. A check that throws has failed. A timeout while an
   * image loads, or a failure while the service is paused, does not count.
   */
  #poll(
    key: string,
    instance: string,
    timing: Timing,
    check: (progress: Progress) => Promise<boolean>,
    onUnhealthy?: () => void,
  ): State {
    const now = systemClock.mono();
    const known = this.#progress.get(key);
    const progress: Progress =
      known?.instance === instance ? known : { instance, since: now, dueAt: now, failures: 0, state: 'starting' };
    this.#progress.set(key, progress);
    if (progress.dueAt > now || this.#wasStoppedWithin(0)) return progress.state;
    progress.dueAt = Infinity;
    const record = (hasPassed: boolean): void => {
      const hasTimedOut = !hasPassed && systemClock.mono() - now >= timing.timeoutMs;
      const wasPaused = !hasPassed && this.#wasStoppedWithin(systemClock.mono() - now);
      if (wasPaused || (hasTimedOut && hasLoadedSince(now))) {
        progress.dueAt = systemClock.mono() + timing.intervalMs;
        return;
      }
      const before = progress.state;
      const allowedMs = timing.startPeriodMs + timing.retries * timing.intervalMs;
      const isExcused = progress.state === 'starting' && now - progress.since < allowedMs;
      progress.failures = hasPassed || isExcused ? 0 : progress.failures + 1;
      if (hasPassed || progress.failures >= timing.retries) progress.state = hasPassed ? 'healthy' : 'unhealthy';
      const delayMs = progress.state === 'healthy' ? timing.intervalMs : Math.min(timing.intervalMs, FIRST_CHECKS_MS);
      progress.dueAt = systemClock.mono() + delayMs;
      if (progress.state === before) return;
      if (progress.state === 'unhealthy') onUnhealthy?.();
      this.#host.onChange(this.#service);
    };
    const { promise: result, resolve } = Promise.withResolvers<boolean>();
    const deadline = systemClock.after(COMMANDS_MAX * timing.timeoutMs + SHELL_MS_MAX, () => resolve(false)).unref();
    check(progress).then(resolve, () => resolve(false));
    void result.then(record).finally(() => clearTimeout(deadline));
    return progress.state;
  }

  #wasStoppedWithin(ms: number): boolean {
    return this.#host.wasFrozenWithin(this.#service, ms) || wasPausedWithin(this.#service, ms);
  }
}
