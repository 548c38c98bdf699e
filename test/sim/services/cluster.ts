/** One service on simulated nodes, with the real scheduling step and the real health logic. Time advances in scheduling rounds. */
import { Health } from '#agent/features/deploy/services/health.ts';
import { SERVICE_LIMITS as LIMITS } from '#agent/features/deploy/services/public/limits.ts';
import { conditionOf, type ObservedReplica, type Plan, plan } from '#agent/features/deploy/services/plan.ts';

/** `deaf` runs but never passes its health check. `crashes-soon`, `-late` and `-later` pass it first. */
export type Behaviour = 'good' | 'crashes' | 'crashes-soon' | 'crashes-late' | 'crashes-later' | 'deaf';

const START_PERIOD_MS = 20_000;
const CRASH_MS: Partial<Record<Behaviour, number>> = {
  crashes: 0,
  'crashes-soon': 8_000,
  'crashes-late': 20_000,
  'crashes-later': 240_000,
};
/** How long an unreachable node counts as expected back. */
const AWAY_MS = 6_000;

interface Process {
  readonly version: string;
  readonly health: Health;
  startsAt: number;
  pid: number;
}

export class SimNode {
  readonly name: string;
  readonly startMs: number;
  offUntil = 0;
  cutOffUntil = 0;
  drainingUntil = 0;
  seenAt = 0;
  /** The program is missing here. */
  isBroken = false;
  hasData = false;
  assigned: string | undefined;
  process: Process | undefined;

  constructor(name: string, startMs: number) {
    this.name = name;
    this.startMs = startMs;
  }
}

export class Cluster {
  readonly nodes: readonly SimNode[];
  readonly behaviours = new Map<string, Behaviour>([['v0', 'good']]);
  readonly #writesData: boolean;
  now = 0;
  count: number;
  version = 'v0';
  placement: Plan = { replicas: [], proven: [], isProvisional: false, failed: [] };

  constructor(nodes: readonly SimNode[], count: number, writesData: boolean) {
    this.nodes = nodes;
    this.count = count;
    this.#writesData = writesData;
  }

  isReachable({ offUntil, cutOffUntil }: SimNode): boolean {
    return this.now >= Math.max(offUntil, cutOffUntil);
  }

  /** The reachable nodes whose assigned replica is healthy. */
  healthy(): readonly SimNode[] {
    return this.nodes.filter((node) => {
      const assigned = this.placement.replicas.find((replica) => replica.node === node.name)?.version;
      return (
        this.isReachable(node) &&
        assigned !== undefined &&
        node.process?.version === assigned &&
        node.process.health.status.state === 'healthy'
      );
    });
  }

  /** A node that is cut off keeps its last assignment. */
  advance(): void {
    this.now += LIMITS.scheduleMs;
    for (const node of this.nodes) {
      if (this.isReachable(node)) {
        node.seenAt = this.now;
        node.assigned = this.placement.replicas.find((replica) => replica.node === node.name)?.version;
      }
      if (this.now < node.offUntil || node.assigned === undefined) node.process = undefined;
      else this.#supervise(node, node.assigned);
    }
  }

  schedule(): void {
    const usable = this.nodes
      .filter((node) => this.isReachable(node) && this.now >= node.drainingUntil)
      .map(({ name }) => name);
    const replicas = this.placement.replicas.flatMap((replica) =>
      this.nodes
        .filter(({ name }) => name === replica.node)
        .map((node): ObservedReplica => {
          const standing = this.isReachable(node) ? 'up' : this.now - node.seenAt < AWAY_MS ? 'away' : 'lost';
          const status =
            standing === 'up' && node.process?.version === replica.version ? node.process.health.status : undefined;
          return {
            ...replica,
            standing,
            condition: conditionOf(status),
            earlyFailures: status?.earlyFailures,
            hasData: node.hasData,
          };
        }),
    );
    this.placement = plan({
      ...this.placement,
      count: this.count,
      version: this.version,
      replicas,
      candidates: () => usable,
    });
  }

  #supervise(node: SimNode, version: string): void {
    if (node.process?.version !== version)
      node.process = { version, health: new Health(START_PERIOD_MS), startsAt: this.now, pid: 0 };
    const { process } = node;
    if (this.now < process.startsAt) return;
    if (process.pid === 0) {
      process.pid = this.now;
      process.health.onStarted();
    }
    const behaviour = this.behaviours.get(version) ?? 'good';
    const hasExited = node.isBroken || this.now - process.startsAt >= (CRASH_MS[behaviour] ?? Infinity);
    const isReady = !hasExited && behaviour !== 'deaf' && this.now - process.startsAt >= node.startMs;
    node.hasData ||= isReady && this.#writesData;
    const mustStop = process.health.observe(
      { pid: hasExited ? 0 : process.pid, restarts: 0 },
      isReady ? null : 'no response',
      this.now,
    );
    if (!mustStop && !hasExited) return;
    process.pid = 0;
    process.startsAt = this.now + Math.max(LIMITS.restartMs, process.health.backoffMs);
  }
}
