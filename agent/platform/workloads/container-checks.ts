/** Runs the health checks of one service's containers, and checks that they can resolve each other. */
import { decode, encode, RECURSION_DESIRED } from 'dns-packet';
import { SECOND } from '#core/time/time.ts';
import { systemClock } from '../time/clock.ts';
import type { ServiceFolder } from './container-folder.ts';
import type { PlannedContainer } from './container-plan.ts';
import type { HealthCheck } from './containers.ts';
import { hasLoadedSince, runAsRoot } from './podman.ts';

type Timing = Omit<HealthCheck, 'command'>;
type State = 'starting' | 'healthy' | 'unhealthy';

/** Time between checks while the last one has not passed. */
const FIRST_CHECKS_MS = 2 * SECOND;
/** A busy neighbour must not make a check time out. The checked command runs with its container's own weight. */
const PRIORITY = ['CPUWeight=500'];
const DNS_TIMING: Timing = { intervalMs: 10 * SECOND, timeoutMs: 10 * SECOND, startPeriodMs: 0, retries: 3 };

/** Sends each query to the server `$0`, and prints each response on a line. Both are base64. */
const ASK = `for query; do
  exec 3<>"/dev/udp/$0/53" && base64 -d <<<"$query" >&3 || exit 0
  response=$(timeout ${String(DNS_TIMING.timeoutMs / SECOND)} dd bs=1500 count=1 status=none <&3 | base64 -w 0)
  [ -n "$response" ] || exit 0
  echo "$response"
done`;

interface Progress {
  /** Identifies the processes that are checked. The checks start over when it changes. */
  readonly instance: string;
  readonly since: number;
  /** Infinity while a check runs. */
  dueAt: number;
  failures: number;
  state: State;
}

/** Each method starts a check that is due, and returns the result of the earlier ones. */
export class ContainerChecks {
  readonly #folder: ServiceFolder;
  readonly #progress = new Map<string, Progress>();

  constructor(folder: ServiceFolder) {
    this.#folder = folder;
  }

  health(container: string, pid: string, timing: Timing): State {
    return this.#poll(`health of ${container}`, pid, timing, async () => {
      await runAsRoot(
        'health check',
        this.#folder.script(`${container}.sh`, 'check'),
        timing.timeoutMs + 10 * SECOND,
        PRIORITY,
      );
      return true;
    });
  }

  /** Asks from inside a container's network namespace, so that the node's firewall counts too. */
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
    return this.#poll('names', instance, DNS_TIMING, async () => {
      const gateway = this.#folder.read('gateway') ?? '';
      const queries = members.map(({ name }) =>
        encode({ type: 'query', flags: RECURSION_DESIRED, questions: [{ type: 'A', name }] }).toString('base64'),
      );
      const command = ['nsenter', `--target=${pidOf(asker)}`, '--net', 'bash', '-c', ASK, gateway, ...queries];
      const responses = (await runAsRoot('check of names', command, undefined, PRIORITY)).split('\n');
      return members.every(({ hostNumber }, index) => {
        const { answers = [] } = decode(Buffer.from(responses[index] ?? '', 'base64'));
        return answers.some((each) => each.type === 'A' && each.data === gateway.replace(/\d+$/, String(hostNumber)));
      });
    });
  }

  /** A check that throws has failed. One that times out while an image loads says nothing about the container. */
  #poll(key: string, instance: string, timing: Timing, check: () => Promise<boolean>): State {
    const now = systemClock.mono();
    const known = this.#progress.get(key);
    const progress: Progress =
      known?.instance === instance ? known : { instance, since: now, dueAt: now, failures: 0, state: 'starting' };
    this.#progress.set(key, progress);
    if (progress.dueAt > now) return progress.state;
    progress.dueAt = Infinity;
    const record = (hasPassed: boolean): void => {
      const hasTimedOut = !hasPassed && systemClock.mono() - now >= timing.timeoutMs;
      if (hasTimedOut && hasLoadedSince(now)) {
        progress.dueAt = systemClock.mono() + timing.intervalMs;
        return;
      }
      const allowedMs = timing.startPeriodMs + timing.retries * timing.intervalMs;
      const isExcused = progress.state === 'starting' && now - progress.since < allowedMs;
      progress.failures = hasPassed || isExcused ? 0 : progress.failures + 1;
      if (hasPassed || progress.failures >= timing.retries) progress.state = hasPassed ? 'healthy' : 'unhealthy';
      const delayMs = progress.state === 'healthy' ? timing.intervalMs : Math.min(timing.intervalMs, FIRST_CHECKS_MS);
      progress.dueAt = systemClock.mono() + delayMs;
    };
    check().then(record, () => record(false));
    return progress.state;
  }
}
