/** One step of a service's rollout: which version runs on which of the nodes that `place` has ranked. Pure; docs/internals/services.md explains the rules. */
import type { ReplicaStatus } from '../public/schemas.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { Policy } from '../public/versions.ts';
import { assert } from '#core/errors/assert.ts';
import { stagesOf } from '#agent/platform/control/stages.ts';

interface PlannedReplica {
  readonly node: string;
  readonly version: string;
  /** The nodes that the replica left because it failed there, starting with its original node. */
  readonly tried?: readonly string[] | undefined;
}

/**
 * The state of a replica's node. `away`: unreachable, but expected back. `lost`: dead or cut off. `forbidden`: the node
 * may not run the replica.
 */
export type Standing = 'up' | 'away' | 'lost' | 'forbidden';

/**
 * The health of a replica. `stable`: healthy for some time. `trial`: healthy, but only for some seconds. `recovering`:
 * healthy, but it has just failed repeatedly. `unknown`: starting, or not reported. `looping`: it has failed several
 * times in a row.
 */
export type Condition = 'stable' | 'healthy' | 'trial' | 'recovering' | 'unknown' | 'failing' | 'looping';

export interface ObservedReplica extends PlannedReplica {
  readonly standing: Standing;
  readonly condition: Condition;
  /** How often the replica has failed during its probation. Undefined once it has passed the probation. */
  readonly earlyFailures?: number | undefined;
  /** Why the replica's node has abandoned an update to this version. */
  readonly rejection?: { readonly reason: string; readonly isInterrupted?: boolean } | undefined;
  /** The description of the replica's state that its node reported. */
  readonly detail?: string | undefined;
  /** Whether a move would leave data behind. */
  readonly hasData: boolean;
  readonly healthyMs?: number | undefined;
  readonly isCanary?: boolean;
  /** True if a missing hardware device keeps a container from starting that the present update changes. */
  readonly withholdsChange?: boolean;
  /** A hold or the weekly window of its node forbids an update or a move now. A failover and a stop ignore this. */
  readonly isPostponed?: boolean;
}

export interface Plan {
  readonly replicas: readonly PlannedReplica[];
  /** Versions that were healthy on all replicas, the latest first. */
  readonly proven: readonly string[];
  /**
   * True while the latest proven version is on probation. That version is removed from `proven` if it keeps failing.
   */
  readonly isProvisional: boolean;
  /** Versions whose rollout failed, the latest first. */
  readonly failed: readonly string[];
}

export interface Situation extends Plan {
  readonly count: number;
  readonly policy?: Policy;
  /** The version that the definition asks for. */
  readonly version: string;
  readonly replicas: readonly ObservedReplica[];
  /** The home node to which the service's only replica may return now. */
  readonly returnsTo?: string | undefined;
  /**
   * Returns the reachable nodes that can start a version, best first, whether or not they have a replica. Empty if the
   * version's approval has ended.
   */
  candidates(version: string): readonly string[];
}

const KEEP_ORDER: readonly Standing[] = ['up', 'away', 'lost', 'forbidden'];

export const isConvincing = ({ condition }: ObservedReplica): boolean =>
  condition === 'healthy' || condition === 'stable' || condition === 'trial';
const isHealthy = (replica: ObservedReplica): boolean => isConvincing(replica) || replica.condition === 'recovering';
const isFailing = ({ condition }: ObservedReplica): boolean => condition === 'failing' || condition === 'looping';
export const isRelapsing = ({ earlyFailures = 0 }: ObservedReplica): boolean =>
  earlyFailures >= LIMITS.crashLoopFailures;
export const withFirst = (first: string, list: readonly string[]): string[] =>
  [...new Set([first, ...list])].slice(0, LIMITS.outcomesMax);

export function conditionOf(status: Omit<ReplicaStatus, 'version'> | undefined): Condition {
  if (status?.state === 'healthy') {
    if (status.isStable === true) return 'stable';
    return (status.failures ?? 0) > 1 ? 'recovering' : status.isOnTrial === true ? 'trial' : 'healthy';
  }
  if (status?.state !== 'failing') return 'unknown';
  return (status.failures ?? 0) >= LIMITS.crashLoopFailures ? 'looping' : 'failing';
}

export const isHealthyFor = ({ condition, healthyMs = 0 }: ObservedReplica, ms = 0): boolean =>
  (condition === 'healthy' || condition === 'stable') && healthyMs >= ms;

/**
 * Returns the replicas that get `version` now, canaries first. Empty until the replicas that already have it have been
 * healthy for long enough.
 */
export function nextStage<Replica extends ObservedReplica>(
  replicas: readonly Replica[],
  version: string,
  policy: Policy,
): readonly Replica[] {
  const { updateParallelism, updateMonitorMs = 0, updateDelayMs = 0 } = policy;
  const updated = replicas.filter((replica) => replica.version === version);
  if (!updated.every((replica) => isHealthyFor(replica, updateMonitorMs + updateDelayMs))) return [];
  const canaries = replicas.filter(({ isCanary }) => isCanary);
  const size = updateParallelism === 0 ? Infinity : updateParallelism;
  const stages = stagesOf(
    [...new Set([...canaries, ...updated, ...replicas])],
    policy.canary === undefined ? size : Math.max(1, canaries.length),
    size,
  );
  return (
    stages.map((stage) => stage.filter((replica) => !updated.includes(replica))).find(({ length }) => length > 0) ?? []
  );
}

/**
 * Computes the next placement of a service. Replaces lost replicas at once. Stops at most one stage of healthy
 * replicas, and only while the updated replicas are healthy.
 */
export function plan(situation: Situation): Plan {
  const step = new Step(situation);
  step.revertRejected();
  step.recordProof();
  step.reviewProof();
  step.abandonRelapsing();
  step.scaleDown();
  step.replaceLost();
  step.recoverFailing();
  step.scaleUp();
  step.roll();
  step.returnHome();
  const result = step.result();
  assert(result.replicas.length <= situation.count, 'a service gets no more replicas than it asks for');
  return result;
}

class Step {
  readonly #situation: Situation;
  #replicas: ObservedReplica[];
  #proven: readonly string[];
  #isProvisional: boolean;
  #failed: readonly string[];

  constructor(situation: Situation) {
    this.#situation = situation;
    this.#replicas = situation.replicas.map((replica) =>
      replica.condition === 'stable' ? { ...replica, tried: undefined } : replica,
    );
    this.#proven = situation.proven;
    this.#isProvisional = situation.isProvisional;
    this.#failed = situation.failed;
  }

  /**
   * Returns each replica whose node has rejected an update to the last proven version, on the same node and at once.
   * That node has restored the data, and keeps requests waiting meanwhile.
   */
  revertRejected(): void {
    const [last] = this.#proven;
    for (const replica of this.#replicas) {
      if (replica.rejection === undefined || last === undefined || last === replica.version) continue;
      this.#failed = withFirst(replica.version, this.#failed);
      this.#assign(replica, last, replica.node);
    }
  }

  recordProof(): void {
    const reachable = this.#replicas.filter(({ standing }) => standing === 'up' || standing === 'away');
    const version = reachable.find(isConvincing)?.version;
    if (version === undefined) return;
    if (this.#proven.length > 0 && !reachable.every((replica) => isConvincing(replica) && replica.version === version))
      return;
    if (this.#proven[0] !== version) this.#isProvisional = this.#proven.length > 0 && !this.#proven.includes(version);
    this.#proven = withFirst(version, this.#proven);
    this.#failed = this.#failed.filter((other) => other !== version);
  }

  reviewProof(): void {
    const own = this.#replicas.filter(({ version }) => version === this.#proven[0]);
    const stable = own.filter(({ condition }) => condition === 'stable');
    const hasPassed = stable.some(({ earlyFailures }) => earlyFailures === undefined);
    const hasFailed =
      !stable.some(({ earlyFailures = 0 }) => earlyFailures === 0) &&
      own.some((replica) => replica.condition === 'looping' || isRelapsing(replica));
    if (!this.#isProvisional || !(hasPassed || hasFailed)) return;
    this.#isProvisional = false;
    const [version, ...earlier] = this.#proven;
    if (hasPassed || version === undefined) return;
    this.#proven = earlier;
    // The version was healthy on these nodes at first, so it would look healthy on other nodes for as long.
    if (this.#fallback(version) !== undefined) this.#failed = withFirst(version, this.#failed);
  }

  /**
   * Marks an unproven version as failed if it keeps failing after minutes. It is not tried on other nodes, where it
   * would look healthy again for as long.
   */
  abandonRelapsing(): void {
    for (const { version } of this.#replicas.filter(
      (replica) => isRelapsing(replica) && replica.condition !== 'looping',
    ))
      if (!this.#proven.includes(version) && this.#fallback(version) !== undefined)
        this.#failed = withFirst(version, this.#failed);
  }

  scaleDown(): void {
    const rank = (replica: ObservedReplica): number =>
      8 * KEEP_ORDER.indexOf(replica.standing) +
      4 * Number(!isHealthy(replica)) +
      2 * Number(!this.#fits(replica, replica.version)) +
      Number(!replica.hasData);
    this.#replicas = this.#replicas.sort((a, b) => rank(a) - rank(b)).slice(0, this.#situation.count);
  }

  /**
   * Moves lost and forbidden replicas to free nodes. Without a free node, a lost replica stays assigned: it may still
   * run, and resumes when its node is back.
   */
  replaceLost(): void {
    for (const replica of this.#replicas.filter(({ standing }) => standing === 'lost' || standing === 'forbidden')) {
      const own = this.#failed.includes(replica.version) ? this.#proven.slice(0, 1) : [replica.version];
      const isReplaced = [...own, ...this.#versionsToStart()].some((version) =>
        this.#assign(replica, version, this.#free(version)[0]),
      );
      if (!isReplaced && replica.standing === 'forbidden')
        this.#replicas = this.#replicas.filter((other) => other !== replica);
    }
  }

  /**
   * Moves a replica in a crash loop to other nodes. If an update fails on those nodes too, returns the replica to the
   * last healthy version.
   */
  recoverFailing(): void {
    const { version: wanted } = this.#situation;
    for (const replica of this.#replicas.filter(({ standing }) => standing === 'up')) {
      const { node, version, condition, hasData, tried = [] } = replica;
      if (condition === 'looping' && !this.#failed.includes(version)) {
        const isProven = this.#proven.includes(version);
        // A new version may fail because of the data, and would then look healthy in an empty folder.
        const mayMove =
          (isProven || (version === wanted && !hasData)) && !tried.includes(node) && tried.length < LIMITS.movesMax;
        if (
          mayMove &&
          this.#assign(
            replica,
            version,
            this.#free(version).find((other) => !tried.includes(other)),
            [...tried, node],
          )
        )
          continue;
        if (this.#fallback(version) !== undefined && version !== this.#proven[0])
          this.#failed = withFirst(version, this.#failed);
        else if (!tried.includes(node))
          this.#assign(replica, version, this.#origin(replica, version), [...tried, node]);
      }
      const fallback = this.#fallback(version);
      const isBroken = !isHealthy(replica) || (isRelapsing(replica) && this.#replicas.every(isHealthy));
      if (this.#failed.includes(version) && isBroken && fallback !== undefined)
        this.#assign(replica, fallback, this.#nodeFor(replica, fallback));
    }
  }

  scaleUp(): void {
    for (const version of this.#versionsToStart())
      for (const node of this.#free(version).slice(0, this.#situation.count - this.#replicas.length))
        this.#replicas.push(starting(node, version));
  }

  /**
   * Updates one stage, by default one replica, or else moves one replica off a node that is draining or no longer
   * matches.
   */
  roll(): void {
    const { version: wanted } = this.#situation;
    const present = this.#replicas.filter(({ standing }) => standing !== 'lost');
    const up = present.filter(({ standing, isPostponed }) => standing === 'up' && isPostponed !== true);
    const updated = this.#replicas.filter(({ version }) => version === wanted);
    // A lost replica is no evidence for or against its version.
    const isWorking =
      updated.length === 0 ||
      (updated.some(isHealthy) && updated.every((replica) => isConvincing(replica) || replica.standing === 'lost'));
    const mayUpdate = !this.#failed.includes(wanted) && (wanted === this.#proven[0] || isWorking);
    const outdated = mayUpdate ? up.filter(({ version }) => version !== wanted) : [];
    const update = (replica: ObservedReplica): boolean => this.#assign(replica, wanted, this.#nodeFor(replica, wanted));
    const move = (replica: ObservedReplica): boolean =>
      this.#assign(replica, replica.version, this.#free(replica.version)[0]);
    const misplaced = up.filter((replica) => !this.#fits(replica, replica.version));
    if (outdated.filter(isFailing).some(update) || misplaced.filter(isFailing).some(move)) return;
    // A replica of an abandoned update may never become healthy, so the rollout does not wait for it.
    if (outdated.filter((replica) => !isHealthy(replica) && !this.#proven.includes(replica.version)).some(update))
      return;
    const isOnTrial =
      !this.#proven.includes(wanted) &&
      updated.length > 0 &&
      updated.every(({ condition }) => !['healthy', 'stable'].includes(condition));
    if (isOnTrial && outdated.length > 0) return;
    if (!present.every(isHealthy)) return;
    const { policy = {} } = this.#situation;
    const isStaged = (policy.canary ?? policy.updateParallelism ?? policy.updateMonitorMs) !== undefined;
    if (isStaged && outdated.length > 0) {
      const able = up.filter((replica) => replica.version === wanted || this.#nodeFor(replica, wanted) !== undefined);
      for (const replica of nextStage(able, wanted, { ...policy, updateParallelism: policy.updateParallelism ?? 1 }))
        update(replica);
    } else if (!outdated.some(update)) misplaced.some(move);
  }

  /** Moves the only replica back to its home, while it is healthy and no update is under way. */
  returnHome(): void {
    const { version, returnsTo } = this.#situation;
    const [replica] = this.#replicas;
    if (replica?.standing !== 'up' || replica.isPostponed === true || !isHealthy(replica)) return;
    const isUpdating =
      replica.version !== this.#proven[0] || (replica.version !== version && !this.#failed.includes(version));
    if (!isUpdating && !replica.hasData)
      this.#assign(
        replica,
        replica.version,
        this.#free(replica.version).find((node) => node === returnsTo),
      );
  }

  result(): Plan {
    const replicas = this.#replicas.map(({ node, version, tried }) =>
      tried === undefined ? { node, version } : { node, version, tried },
    );
    return {
      replicas: replicas.sort((a, b) => (a.node < b.node ? -1 : 1)),
      proven: this.#proven,
      isProvisional: this.#isProvisional,
      failed: this.#failed,
    };
  }

  /** Returns the versions that an additional replica may run, in order of preference. */
  #versionsToStart(): readonly string[] {
    const { version: wanted } = this.#situation;
    const fallback = this.#fallback(wanted);
    const isSuspect =
      this.#failed.includes(wanted) ||
      this.#replicas.some((replica) => replica.version === wanted && isFailing(replica));
    return isSuspect && fallback !== undefined ? [fallback] : [wanted];
  }

  /** The last healthy version, unless that is `version` itself or cannot start anywhere. */
  #fallback(version: string): string | undefined {
    const [last] = this.#proven;
    return last === undefined || last === version || this.#situation.candidates(last).length === 0 ? undefined : last;
  }

  #fits({ node }: ObservedReplica, version: string): boolean {
    return this.#situation.candidates(version).includes(node);
  }

  #free(version: string): readonly string[] {
    return this.#situation
      .candidates(version)
      .filter((node) => !this.#replicas.some((replica) => replica.node === node));
  }

  /**
   * Returns the node that a failing replica first left, which has its data, if that node is free and can start the
   * version.
   */
  #origin(replica: ObservedReplica, version: string): string | undefined {
    return isHealthy(replica) ? undefined : this.#free(version).find((node) => node === replica.tried?.[0]);
  }

  #nodeFor(replica: ObservedReplica, version: string): string | undefined {
    return this.#origin(replica, version) ?? (this.#fits(replica, version) ? replica.node : this.#free(version)[0]);
  }

  /** Assigns a replica to a node and a version. Returns false, and changes nothing, if `node` is undefined. */
  #assign(replica: ObservedReplica, version: string, node: string | undefined, tried?: readonly string[]): boolean {
    if (node !== undefined)
      this.#replicas = this.#replicas.map((other) =>
        other === replica ? { ...starting(node, version), tried } : other,
      );
    return node !== undefined;
  }
}

export function starting(node: string, version: string): ObservedReplica {
  return { node, version, standing: 'up', condition: 'unknown', hasData: false };
}
