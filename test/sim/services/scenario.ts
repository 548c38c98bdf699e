/** Reboots, partitions, drains, scaling and bad versions in a seeded order, with the invariants of the service scheduler. */
import { rollbackVersion } from '#agent/features/deploy/services/history.ts';
import { createRng } from '#core/random/random.ts';
import { type Behaviour, Cluster, SimNode } from './cluster.ts';

const FAULTY_ROUNDS = 150;
const SETTLING_ROUNDS_MAX = 400;
const BEHAVIOURS: readonly Behaviour[] = ['good', 'crashes', 'crashes', 'deaf'];

/** Throws if an invariant is violated. */
export function simulateService(seed: number): void {
  const rng = createRng(`services ${seed}`);
  const below = (limit: number): number => Math.floor(rng.next() * limit);
  const nodes = Array.from({ length: 2 + below(5) }, (_, index) => new SimNode(`n${index}`, below(4) * 2_000));
  const cluster = new Cluster(nodes, 1 + below(nodes.length - 1), below(2) === 0);
  const check = (holds: boolean, invariant: string): void => {
    if (!holds)
      throw new Error(
        `seed ${seed} at ${cluster.now / 1_000} s: ${invariant}; wanted ${cluster.version}, ${JSON.stringify(cluster.placement)}`,
      );
  };
  const settle = (goal: string, isReached: () => boolean): void => {
    for (let rounds = 0; !isReached(); rounds += 1) {
      check(rounds < SETTLING_ROUNDS_MAX, goal);
      round(cluster, check);
    }
  };
  const isWhole = (): boolean =>
    cluster.healthy().length === cluster.count && cluster.placement.replicas.length === cluster.count;
  const isRolledOut = (): boolean =>
    isWhole() && cluster.placement.replicas.every(({ version }) => version === cluster.version);
  const rollBack = (): void => {
    cluster.version =
      rollbackVersion(cluster.version, [...cluster.behaviours.keys()].reverse(), cluster.placement) ?? cluster.version;
    check(cluster.behaviours.get(cluster.version) === 'good', 'a rollback returns to a healthy version');
  };

  if (below(4) === 0) nodes[below(nodes.length)]!.isBroken = true;
  settle('the first version starts, also if one node lacks its program', isRolledOut);
  for (let rounds = 0; rounds < FAULTY_ROUNDS; rounds += 1) {
    const node = nodes[below(nodes.length)]!;
    const until = cluster.now + 2_000 * (2 + below(30));
    const events = [
      () => {
        node.offUntil = until;
      },
      () => {
        node.cutOffUntil = until;
      },
      () => {
        node.drainingUntil = until;
      },
      () => {
        cluster.count = 1 + below(nodes.length - 1);
      },
      () => {
        cluster.version = `v${cluster.behaviours.size}`;
        return cluster.behaviours.set(cluster.version, BEHAVIOURS[below(BEHAVIOURS.length)]!);
      },
      () => below(3) === 0 && rollBack(),
    ];
    events[below(40)]?.();
    round(cluster, check);
  }
  for (const node of nodes) Object.assign(node, { offUntil: 0, cutOffUntil: 0, drainingUntil: 0, isBroken: false });
  settle('all replicas become healthy without help', isWhole);
  if (cluster.behaviours.get(cluster.version) !== 'good') rollBack();
  // A good version that failed on the broken node is tried again on request.
  cluster.placement = {
    ...cluster.placement,
    failed: cluster.placement.failed.filter((version) => version !== cluster.version),
  };
  settle('one rollback recovers a healthy version', isRolledOut);
}

function round(cluster: Cluster, check: (holds: boolean, invariant: string) => void): void {
  cluster.advance();
  const before = cluster.placement;
  const healthyBefore = cluster.healthy().length;
  cluster.schedule();
  const { replicas, proven } = cluster.placement;
  const healthy = cluster.healthy().length;
  const isBad = (version: string): boolean => cluster.behaviours.get(version) !== 'good';
  const stopped = Math.min(healthyBefore, cluster.count) - healthy;
  check(
    replicas.length <= cluster.count && new Set(replicas.map(({ node }) => node)).size === replicas.length,
    'each replica has its own node',
  );
  check(stopped <= 1, 'a step stops at most one healthy replica');
  const reachable = replicas.filter(({ node }) =>
    cluster.nodes.some((each) => each.name === node && cluster.isReachable(each)),
  );
  check(
    stopped <= 0 || healthy >= reachable.length - 1,
    'a healthy replica is stopped only while the others are healthy',
  );
  check(!proven.some(isBad), 'a bad version never counts as healthy');
  const onWanted = (placed: typeof replicas): number =>
    placed.filter(({ version }) => version === cluster.version).length;
  const onGood = (placed: typeof replicas): number => placed.filter(({ version }) => !isBad(version)).length;
  const hasSpread =
    onWanted(replicas) > Math.max(1, onWanted(before.replicas)) &&
    onGood(replicas) < Math.min(onGood(before.replicas), cluster.count);
  check(
    !isBad(cluster.version) || !hasSpread || before.replicas.length > cluster.count,
    'a bad version replaces at most one working replica',
  );
  check(
    !before.failed.includes(cluster.version) ||
      !isBad(cluster.version) ||
      onWanted(replicas) <= onWanted(before.replicas),
    'a failed version stays out',
  );
}
