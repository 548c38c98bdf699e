/**
 * One scheduling step for a global service, whose replicas never move. Pure; docs/internals/services.md explains the
 * rules.
 */
import {
  isConvincing,
  isHealthyFor,
  isRelapsing,
  nextStage,
  type ObservedReplica,
  type Plan,
  type Situation,
  withFirst,
  starting,
} from '../placement/plan.ts';
import type { Policy } from '../public/versions.ts';
import { hasFailedOn, type PlacedReplica } from '../records/records.ts';

/** The longest stored reason for a failure. It is short because a placement holds one reason for each node. */
const REASON_CHARACTERS_MAX = 200;

type Replica = ObservedReplica & PlacedReplica;

/** The version to which each node is pinned, by node. */
type Pins = Readonly<Record<string, string>>;

export interface GlobalSituation extends Situation {
  readonly policy: Policy;
  readonly attempt: number;
  /** The replicas, in the order in which they are updated. */
  readonly replicas: readonly Replica[];
  readonly pinned?: Pins | undefined;
  readonly stoppedOn?: readonly string[] | undefined;
  /** Whether the owner expects the node to be offline at times. */
  mayBeAway?(node: string): boolean;
  /** Whether the version's `on` and `needs` select the node. */
  matches(node: string, version: string): boolean;
  /** Whether the version's definition is still stored and approved. */
  mayRun(version: string): boolean;
  /** Whether the version loses its approval once the wanted version is proven. */
  losesApproval?(version: string): boolean;
}

export interface GlobalPlan extends Plan {
  readonly replicas: readonly PlacedReplica[];
  readonly awaited?: readonly string[];
  readonly pinned?: Pins;
}

const isUp = ({ standing }: Replica): boolean => standing === 'up';
const triesAll = ({ withholdsChange, isPartlyTried }: Replica): boolean =>
  withholdsChange !== true && isPartlyTried !== true;
const hasFailed = (replica: Replica): boolean =>
  replica.rejection !== undefined || replica.condition === 'looping' || isRelapsing(replica);

export function planGlobal(situation: GlobalSituation): GlobalPlan {
  const step = new Step(situation);
  step.markPartlyTried();
  step.judgeReplicas();
  step.judgeVersion();
  step.removeUnmatched();
  step.roll();
  step.addMatching();
  return step.result();
}

/**
 * Returns the pins that still count. A pin ends with the approval of its version. That approval lasts until the wanted
 * version is proven, so the pin ends earlier if only pinned nodes could prove the wanted version.
 */
function pinsOf(situation: GlobalSituation): ReadonlyMap<string, string> {
  const { version: wanted, failed, replicas, pinned = {} } = situation;
  const approved = new Map(Object.entries(pinned).filter(([, version]) => situation.mayRun(version)));
  const canTryUnpinned = replicas.some(({ node }) => !approved.has(node) && situation.matches(node, wanted));
  if (canTryUnpinned || failed.includes(wanted)) return approved;
  const isInTheWay = (node: string, version: string): boolean =>
    situation.matches(node, wanted) && situation.losesApproval?.(version) === true;
  return new Map([...approved].filter(([node, version]) => !isInTheWay(node, version)));
}

class Step {
  readonly #situation: GlobalSituation;
  /** The pinned version of each node. */
  readonly #pins: ReadonlyMap<string, string>;
  #replicas: readonly Replica[];
  #proven: readonly string[];
  #failed: readonly string[];
  #awaited: readonly Replica[] = [];

  constructor(situation: GlobalSituation) {
    this.#situation = situation;
    this.#pins = pinsOf(situation);
    this.#replicas = situation.replicas.filter(
      ({ node, standing }) => standing !== 'forbidden' && this.#isWantedOn(node),
    );
    this.#proven = situation.proven;
    this.#failed = situation.failed;
  }

  /** What the nodes should run: the wanted version, or the last good one if that has failed. */
  get #target(): string {
    const { version } = this.#situation;
    return this.#failed.includes(version) ? (this.#proven[0] ?? version) : version;
  }

  /**
   * Marks the replicas that could not try every changed container. The mark survives an absence of the node, and the
   * start of a container whose device has returned.
   */
  markPartlyTried(): void {
    const { version, policy } = this.#situation;
    const isOnTrial = this.#target === version && (this.#proven[0] ?? version) !== version;
    this.#replicas = this.#replicas.map((replica) => {
      const staysMarked = replica.isPartlyTried === true && !isHealthyFor(replica, policy.updateMonitorMs);
      const isPartial = replica.withholdsChange === true || staysMarked;
      return { ...replica, isPartlyTried: isOnTrial && replica.version === version && isPartial };
    });
  }

  judgeReplicas(): void {
    this.#replicas = this.#replicas.map((replica) => {
      const { isMonitored = false, earlier, standing, condition, earlyFailures } = replica;
      if (!isMonitored && earlier === undefined) return replica;
      if (hasFailed(replica)) return this.#undone(replica, replica.detail ?? 'it kept failing');
      if (!isMonitored) {
        const isPastProbation = standing === 'lost' || (condition === 'stable' && earlyFailures === undefined);
        return isPastProbation ? { ...replica, earlier: undefined } : replica;
      }
      const hasPassed = isHealthyFor(replica, this.#situation.policy.updateMonitorMs);
      return hasPassed ? { ...replica, isMonitored: undefined, undone: undefined } : replica;
    });
  }

  /**
   * Marks the wanted version as failed if too many replicas failed, which stops its rollout and undoes the rest of its
   * stage. A proven version fails only once no node runs it.
   */
  judgeVersion(): void {
    const { version, attempt, policy } = this.#situation;
    const { updateFailureAction, updateMaxFailureRatio = 0 } = policy;
    const others = this.#replicas.filter((replica) => !hasFailedOn(replica, version, attempt));
    const failures = this.#replicas.length - others.length;
    const isTolerant = this.#proven[0] === version || updateFailureAction === 'continue';
    const hasTooMany = !isTolerant && failures > updateMaxFailureRatio * this.#replicas.length;
    const isHopeless = failures > 0 && !others.some((replica) => isUp(replica) || replica.version === version);
    if ((hasTooMany || isHopeless) && this.#proven.some((other) => other !== version)) {
      this.#failed = withFirst(version, this.#failed);
      if (this.#proven[0] === version) this.#proven = this.#proven.slice(1);
    }
    this.#replicas = this.#replicas.map((replica) => {
      const isAbandoned = isUp(replica) && replica.isMonitored === true && this.#failed.includes(replica.version);
      return isAbandoned && !hasFailed(replica) ? this.#undone(replica, undefined) : replica;
    });
  }

  /**
   * Removes the replicas on nodes that no longer match. A version that selects fewer nodes stops the other nodes only
   * once it is proven. A postponed replica stays, and so does one whose node is offline and cannot report its holds.
   */
  removeUnmatched(): void {
    this.#replicas = this.#replicas.filter(
      (replica) => this.#isMatched(replica.node) || replica.isPostponed === true || !isUp(replica),
    );
  }

  /** Updates the replicas that are due. Only a version that would replace a proven version is rolled out in stages. */
  roll(): void {
    const { version: wanted, attempt, policy } = this.#situation;
    const target = this.#target;
    const untried = this.#replicas.filter((replica) => !hasFailedOn(replica, target, attempt));
    const updated = untried.filter(({ version }) => version === target);
    const isPaused = target !== wanted && policy.updateFailureAction !== 'rollback';
    const outdated = untried.filter((replica) => this.#canUpdate(replica) && !(isPaused && replica.version === wanted));
    if (this.#proven.length === 0 && updated.some(isConvincing)) this.#proven = [target];
    if ((this.#proven[0] ?? target) === target) return this.#update(outdated);

    // A replica that leaves out a changed container proves the version only if no other node could try that.
    const canTryAll = untried.some((replica) => triesAll(replica) && !this.#pins.has(replica.node));
    const canProve = (replica: Replica): boolean => triesAll(replica) || !canTryAll;
    const proving = updated.filter(canProve);
    const hasPassed = proving.some(({ isMonitored }) => isMonitored !== true);
    // The version may be why its first nodes are gone.
    const first = proving.length > 0 ? proving : untried.filter(({ isCanary }) => isCanary);
    const isAvailable = (replica: Replica): boolean =>
      proving.length > 0 ? isUp(replica) : outdated.includes(replica);
    if (!hasPassed && !first.some(isAvailable) && !this.#canDoWithout(proving, outdated)) this.#awaited = first;
    if (this.#awaited.length > 0) return;
    // A replica that is already failing cannot test the version, so it is updated once that is proven.
    const telling = outdated.filter(
      ({ condition, isCanary }) => isCanary === true || !['failing', 'looping'].includes(condition),
    );
    // A postponed replica follows later too, unless the owner has named it as a canary and no other has passed.
    const isInTurn = ({ isPostponed, isCanary }: Replica): boolean =>
      isPostponed !== true || (isCanary === true && !hasPassed);
    const pending = (telling.length > 0 || hasPassed ? telling : outdated).filter(isInTurn);
    const present = updated.filter(({ standing }) => standing !== 'lost');
    const mayGoFirst = (replica: Replica): boolean => canProve(replica) || replica.isCanary === true;
    const isFirstStage = !hasPassed && pending.some(mayGoFirst);
    const staged = [...present, ...pending].filter((replica) => !isFirstStage || mayGoFirst(replica));
    if (pending.length > 0) this.#update(nextStage(staged, target, policy));
    else if (hasPassed && present.every(({ isMonitored }) => isMonitored !== true))
      this.#proven = withFirst(target, this.#proven);
  }

  /**
   * Adds replicas on matching nodes. A new node starts with the last proven version, unless no other node could prove a
   * newer version.
   */
  addMatching(): void {
    const [good] = this.#proven;
    if (this.#situation.count === 0) return;
    for (const version of new Set(this.#pins.values())) this.#add(version, (node) => this.#pins.get(node) === version);
    const isUnpinned = (node: string): boolean => !this.#pins.has(node);
    this.#add(good ?? this.#target, isUnpinned);
    const canProve = this.#replicas.some((each) => isUp(each) && this.#situation.matches(each.node, this.#target));
    if (!canProve && this.#awaited.length === 0) this.#add(this.#target, isUnpinned, true);
  }

  result(): GlobalPlan {
    const replicas = this.#replicas.map(({ node, version, earlier, isMonitored, isPartlyTried, undone }) => ({
      node,
      version,
      ...(earlier !== undefined && { earlier }),
      ...(isMonitored === true && { isMonitored }),
      ...(isPartlyTried === true && { isPartlyTried }),
      ...(undone && { undone }),
    }));
    // A pinned node that was in its stage may have returned to the earlier version.
    const pins = Array.from(
      this.#pins,
      ([node, version]) => [node, replicas.find((each) => each.node === node)?.version ?? version] as const,
    );
    return {
      ...(this.#situation.pinned && { pinned: Object.fromEntries(pins) }),
      replicas: replicas.sort((a, b) => (a.node < b.node ? -1 : 1)),
      proven: this.#proven,
      isProvisional: this.#replicas.some(({ earlier, standing }) => earlier !== undefined && standing !== 'lost'),
      failed: this.#failed,
      awaited: this.#awaited.map(({ node }) => node),
    };
  }

  #isMatched(node: string): boolean {
    return [this.#target, ...this.#proven.slice(0, 1)].some((version) => this.#situation.matches(node, version));
  }

  #isWantedOn(node: string): boolean {
    return this.#situation.count > 0 && this.#situation.stoppedOn?.includes(node) !== true;
  }

  /**
   * Whether other nodes may replace a first stage that has gone offline as expected. That is allowed only once, because
   * the version may be cutting nodes off.
   */
  #canDoWithout(updated: readonly Replica[], outdated: readonly Replica[]): boolean {
    const { canary, updateParallelism = 1 } = this.#situation.policy;
    const areExpected = updated.every(({ node }) => this.#situation.mayBeAway?.(node) === true);
    return canary === undefined && areExpected && updated.length <= updateParallelism && outdated.length > 0;
  }

  #canUpdate(replica: Replica): boolean {
    const { node, version, undone, condition } = replica;
    // A node must have returned from a version before it tries that again.
    const isReturning = undone?.version === this.#target && condition === 'unknown';
    const isCandidate = this.#situation.candidates(this.#target).includes(node);
    return version !== this.#target && isUp(replica) && isCandidate && !isReturning && !this.#pins.has(node);
  }

  #add(version: string, isFor: (node: string) => boolean, isMonitored = false): void {
    const nodes = this.#situation
      .candidates(version)
      .filter((node) => isFor(node) && this.#isWantedOn(node))
      .filter(
        (node) => this.#situation.matches(node, this.#target) && !this.#replicas.some((each) => each.node === node),
      );
    this.#replicas = [...this.#replicas, ...nodes.map((node) => ({ ...starting(node, version), isMonitored }))];
  }

  #update(due: readonly Replica[]): void {
    const version = this.#target;
    this.#replicas = this.#replicas.map((replica) => {
      if (!due.includes(replica) || replica.isPostponed === true) return replica;
      const earlier = replica.isMonitored === true ? replica.earlier : replica.version;
      const undone = replica.undone?.version === version ? undefined : replica.undone;
      const canReturn = this.#proven.length > 0 && earlier !== version;
      return { ...starting(replica.node, version), undone, ...(canReturn && { earlier, isMonitored: true }) };
    });
  }

  /**
   * Returns the replica after undoing its update. An undefined `reason` means that the version failed on another node.
   * A node that was only interrupted tries a proven version again.
   */
  #undone(replica: Replica, reason: string | undefined): Replica {
    const { node, version, earlier, isMonitored = false, rejection } = replica;
    // A replica that awaits its removal may keep a hold, and its node may start no other version.
    if (!this.#isMatched(node)) return replica;
    const isExcused = reason === undefined || (rejection?.isInterrupted === true && this.#proven[0] === version);
    const undone = {
      version,
      reason: reason?.slice(0, REASON_CHARACTERS_MAX) ?? '',
      withData: isMonitored,
      ...(!isExcused && { attempt: this.#situation.attempt }),
    };
    if (earlier !== undefined && this.#situation.mayRun(earlier)) return { ...starting(node, earlier), undone };
    return replica.undone?.version === version ? replica : { ...replica, undone };
  }
}
