/** The leader's controller: it assigns replicas and ends deployments. Every write is a compare-and-swap. */
import { Mutex } from 'async-mutex';
import { isDeepStrictEqual } from 'node:util';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Entry } from '#mesh/store/types.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { type Reports, isSelected, matches } from '../cluster/nodes.ts';
import type { Parts } from '../cluster/parts.ts';
import { conditionOf, type ObservedReplica, plan, type Standing } from '../placement/plan.ts';
import { rankNodes } from '../cluster/rank-nodes.ts';
import {
  type Assignment,
  type Definition,
  KEYS,
  type Placement,
  putPlacement,
  type PlacedReplica,
} from '../records/records.ts';
import { versionOf, isGlobal, isPrivileged, withdraws } from '../public/versions.ts';
import { assert } from '#core/errors/assert.ts';
import type { NodeReport, ReplicaStatus } from '../public/schemas.ts';
import { endFallback, recordOutcome } from '../deployment/outcomes.ts';
import type { Placed } from '../cluster/layouts.ts';
import { MemoryUse } from './memory-use.ts';
import type { Registry } from '../deployment/registry.ts';
import { type GlobalPlan, type GlobalSituation, planGlobal } from './plan-global.ts';
import { canariesOf, selects } from '../records/node-selectors.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { Interruption } from '#agent/features/cluster/holds/public/schemas.ts';
import { interruptionByMove, interruptionByRemoval } from '#agent/features/cluster/holds/public/interruptions.ts';
import { interruptionByUpdate } from '../cluster/interruptions.ts';
import { Postponements, type Verdicts, withoutPostponedUpdate } from './postponements.ts';
import { mayBeAway } from '#agent/platform/peers/absence.ts';
import { containerChanges } from '../replicas/container-changes.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { Homes } from './homes.ts';
import { stoppedGraceOf } from './shutdowns.ts';
import { nextLastNodes } from './last-nodes.ts';
import { waitsForReboot } from '../placement/home.ts';
import { nextArrival } from '../placement/arrival.ts';

const REASON_CHARACTERS_MAX = 500;

/** The report of each node that was queried. Undefined for a node that did not respond. */
type Responses = ReadonlyMap<string, NodeReport | undefined>;

/** The nodes that must be queried before a decision can be written. */
interface Unasked {
  /** The nodes that would get a replica or are the service's home, and have not reported yet. */
  readonly hosts?: readonly string[];
  /** By node, the update or move of a running replica, which that node may postpone. */
  readonly interruptions?: ReadonlyMap<string, Interruption>;
}

export class Scheduler {
  readonly #parts: Parts;
  readonly #registry: Registry;
  readonly #postponements: Postponements;
  readonly #homes: Homes;
  readonly #memory = new MemoryUse();
  /** Serializes decisions, because each must see the ports and the memory that the previous decision has taken. */
  readonly #decisions = new Mutex();
  /** The services that ran as defined under these layouts, and needed no step. */
  readonly #settled = new WeakMap<Placed, Set<string>>();
  /** When each node was last seen online. */
  readonly #seenAt = new Map<string, number>();
  readonly #startedAt = systemClock.mono();
  /**
   * The monotonic time at which this node last reached too few voters. After a network outage, the other nodes return
   * one by one.
   */
  #cutOffAt = -Infinity;

  constructor(parts: Parts, registry: Registry) {
    this.#parts = parts;
    this.#registry = registry;
    this.#postponements = new Postponements(parts);
    this.#homes = new Homes(parts);
  }

  /**
   * Schedules all services once, if this node is the leader. Neither an error nor an unresponsive node of one service
   * keeps the other services from being scheduled.
   */
  async round(): Promise<void> {
    const { platform, records, nodes, volumes, layouts, permissions } = this.#parts;
    if (records.all().length === 0) return;
    await volumes.connect();
    const online = platform.members.online();
    for (const { aid } of online) this.#seenAt.set(aid, systemClock.mono());
    const quorum = platform.node.ownStatus().mesh?.quorum ?? 0;
    if (online.filter(({ voter }) => voter).length < quorum) this.#cutOffAt = systemClock.mono();
    this.#homes.watchNodes(systemClock.mono() - this.#cutOffAt >= LIMITS.startupGraceMs);
    if (!online.some(({ self, leader }) => self && leader)) return;
    const placed = layouts.current();
    const marking = this.#settled.has(placed) ? [] : [permissions.addMissingMarks()];
    const settled = this.#settled.get(placed) ?? new Set();
    this.#settled.set(placed, settled);
    const ask = nodes.reports(LIMITS.remoteReportMsMax);
    // A slow link must not delay the failover of other services. The next round finds the late report.
    const patience = systemClock.sleep(LIMITS.responseMsMax, { ref: false }).then(() => undefined);
    const reports: Reports = (node) => (isRemote(nodes.find(node)) ? Promise.race([ask(node), patience]) : ask(node));
    const steps = records.all().map((entry) => this.#step(entry, reports, settled));
    for (const result of await Promise.allSettled([...steps, ...marking]))
      if (result.status === 'rejected') throw result.reason;
  }

  async #step(entry: Entry<Definition>, reports: Reports, settled: Set<string>): Promise<void> {
    const { key: name, value } = entry;
    const deployment = this.#parts.records.deployments.local.get(name);
    const responses = new Map<string, NodeReport | undefined>();
    const ask = (nodes: readonly string[]): Promise<unknown> =>
      Promise.all(nodes.map(async (node) => responses.set(node, await reports(node))));
    const { replicas, pinned } = this.#parts.records.placementOf(name);
    await ask(replicas.map(({ node }) => node));
    const isStable = ({ node }: { readonly node: string }): boolean => {
      const report = responses.get(node);
      return (
        report?.refusal === null &&
        conditionOf(statusIn(report, name, pinned?.[node] ?? versionOf(value.spec))) === 'stable'
      );
    };
    const isSteady = (isGlobal(value.spec) || replicas.length === value.spec.replicas) && replicas.every(isStable);
    if (isSteady && settled.has(name)) return;

    const verdicts: Verdicts = new Map();
    for (;;) {
      const { hosts, interruptions } = await this.#decisions.runExclusive(() =>
        this.#assign(entry, responses, verdicts),
      );
      if (hosts !== undefined) await ask(hosts);
      else if (interruptions !== undefined) await this.#postponements.ask(name, interruptions, verdicts);
      else break;
    }
    const isPostponed = [...verdicts.values()].includes(true);
    if (verdicts.size === 0 && isSteady) this.#postponements.forget(name);
    const isUnderWay = await recordOutcome(this.#parts, this.#registry, deployment, reports);
    await endFallback(this.#parts, entry);
    if (isSteady && !isPostponed && !isUnderWay) settled.add(name);
  }

  /**
   * Plans a service's placement and writes it. If some nodes must be queried first, writes nothing and returns those
   * nodes.
   */
  async #assign(entry: Entry<Definition>, responses: Responses, verdicts: Verdicts): Promise<Unasked> {
    const { records, permissions, layouts, volumes } = this.#parts;
    const { key: name } = entry;
    const { spec, author } = entry.value;
    if (records.definitions.local.get(name)?.revision !== entry.revision) return {};
    const before = records.placementOf(name);
    const wanted = versionOf(spec);
    const known = new Map<string, Assignment>(
      Object.entries(before.versions).map(([version, earlier]) => [
        version,
        { name, version, spec: earlier, author: before.authors[version] },
      ]),
    ).set(wanted, { name, version: wanted, spec, author });
    const hasReplica = (node: string): boolean => before.replicas.some((replica) => replica.node === node);
    const isWilling = (node: string): boolean =>
      hasReplica(node) || !responses.has(node) || responses.get(node)?.refusal === null;
    const order = layouts.replicaOrderOf(name);
    const shared = layouts.groupOf(name)?.node;
    const nodesFor = (each: Assignment): readonly string[] => {
      const refusal = permissions.refusal(name, each.spec, each.author, Math.min(spec.replicas, each.spec.replicas));
      const able = refusal === null ? rankNodes(this.#parts, name, each.spec, order).filter(isWilling) : [];
      return shared !== undefined && able.includes(shared) ? [shared] : able;
    };
    const fitting = new Map(Array.from(known, ([version, each]) => [version, nodesFor(each)]));
    const running = before.replicas.map((each) =>
      withoutPostponedUpdate(each, statusIn(responses.get(each.node), name, each.version), before),
    );
    const proven = known.get(before.proven[0] ?? wanted)?.spec;
    const observed = running.map((each) => ({
      ...this.#observe(each, known.get(each.version), responses.get(each.node)),
      isCanary: canariesOf(spec).some((selector) => selects(selector, this.#parts.nodes.find(each.node))),
      withholdsChange: withholdsChange(statusIn(responses.get(each.node), name, each.version), proven, spec),
      isPostponed: verdicts.get(each.node) === true,
    }));
    const situation = {
      ...before,
      count: spec.replicas,
      version: wanted,
      replicas: observed,
      policy: spec,
      attempt: before.attempt ?? 0,
      returnsTo: before.home?.absence === 'ready' ? before.home.node : undefined,
      candidates: (version: string) => fitting.get(version) ?? [],
    };
    const planFor = (replicas: typeof observed): GlobalPlan =>
      isGlobal(spec) ? this.#planGlobal({ ...situation, replicas }, known) : plan({ ...situation, replicas });
    const planned = planFor(observed);
    const hosts = planned.replicas.map(({ node }) => node);
    const homes = [before.home?.node, records.deploymentsOf(name).folderNode].filter((node) => node !== undefined);
    const unasked = [...new Set([...hosts, ...homes])].filter((node) => !responses.has(node));
    if (unasked.length > 0) return { hosts: unasked };
    const interruptions = this.#interruptionsBy(name, planned, observed, planFor);
    if (interruptions.keys().some((node) => !verdicts.has(node))) return { interruptions };
    const holder = volumes.holderOf(name, spec)?.node;
    assert(
      hosts.every((node) => hasReplica(node) || node === (holder ?? node)),
      'a new replica goes to the holder of its volumes',
    );

    const statuses = before.replicas.flatMap(({ node, version }) => statusIn(responses.get(node), name, version) ?? []);
    const memoryBytes = this.#memory.toRecord(name, before.memoryBytes, statuses, systemClock.mono());
    const next = {
      ...placementAfter(before, planned, observed, known),
      ...(memoryBytes !== undefined && { memoryBytes }),
    };
    const hasVolumes = holder !== undefined && !isGlobal(spec);
    const arrival = hasVolumes ? nextArrival(before.arrival, observed[0], planned) : undefined;
    if (arrival === undefined) delete next.arrival;
    else next.arrival = arrival;
    const lastNodes = nextLastNodes(before, hosts, spec);
    if (lastNodes.length === 0) delete next.lastNodes;
    else next.lastNodes = lastNodes;
    const home = this.#homes.next(name, spec, next, (node) => responses.get(node));
    if (home === undefined) delete next.home;
    else next.home = home;
    if (!isDeepStrictEqual(next, before)) await this.#write(entry, before, next);
    return {};
  }

  /** Returns, by node, the changes in the plan that would not happen if every replica were postponed. */
  #interruptionsBy<Replica extends ObservedReplica>(
    name: string,
    planned: GlobalPlan,
    observed: readonly Replica[],
    planFor: (replicas: Replica[]) => GlobalPlan,
  ): ReadonlyMap<string, Interruption> {
    const versionOn = ({ replicas }: GlobalPlan, node: string): string | undefined =>
      replicas.find((each) => each.node === node)?.version;
    const changed = observed.filter(
      ({ node, version, standing }) => standing === 'up' && versionOn(planned, node) !== version,
    );
    if (changed.length === 0) return new Map();
    const unavoidable = planFor(observed.map((each) => ({ ...each, isPostponed: true })));
    const avoidable = changed.filter(({ node, version }) => versionOn(unavoidable, node) === version);
    return new Map(
      avoidable.map(({ node }) => {
        const next = versionOn(planned, node);
        const { records } = this.#parts;
        const departure = records.isGlobal(name) ? interruptionByRemoval(name) : interruptionByMove(name);
        return [node, next === undefined ? departure : interruptionByUpdate(records, name, next)];
      }),
    );
  }

  #planGlobal(
    situation: Omit<GlobalSituation, 'matches' | 'mayRun'>,
    known: ReadonlyMap<string, Assignment>,
  ): GlobalPlan {
    const { nodes, permissions } = this.#parts;
    // The voters and the leader are updated last, as in a rollout of settings.
    const rank = ({ node }: ObservedReplica): number =>
      Number(nodes.find(node)?.voter) + Number(nodes.find(node)?.leader);
    return planGlobal({
      ...situation,
      replicas: situation.replicas.toSorted((a, b) => rank(a) - rank(b)),
      mayBeAway: (node) => mayBeAway(this.#parts.platform, node),
      matches: (id, version) => {
        const node = nodes.find(id);
        const spec = known.get(version)?.spec;
        return node?.capabilities == null || spec === undefined || matches(node, spec);
      },
      mayRun: (version) => {
        const each = known.get(version);
        return each !== undefined && permissions.refusal(each.name, each.spec, each.author, 1) === null;
      },
      losesApproval: (version) => {
        const earlier = known.get(version)?.spec;
        const wanted = known.get(situation.version)?.spec;
        return earlier !== undefined && wanted !== undefined && isPrivileged(earlier) && withdraws(wanted, earlier);
      },
    });
  }

  async #write({ key: name, revision }: Entry<Definition>, before: Placement, next: Placement): Promise<void> {
    const { platform, records } = this.#parts;
    const stored = records.placements.local.get(name);
    const { succeeded } = await platform.store.transact({
      checks: [
        { kind: 'revision', key: KEYS.definitions + name, equals: revision },
        { kind: 'revision', key: KEYS.placements + name, equals: stored?.revision ?? 0 },
      ],
      writes: [putPlacement(name, next, records.keyOf(name))],
    });
    if (succeeded && this.#describe(next) !== this.#describe(before))
      platform.node.record({
        code: 'SERVICE_PLACED',
        severity: 'info',
        text: `service ${name} is placed on ${this.#describe(next)}`,
      });
  }

  #describe({ replicas }: Placement): string {
    return (
      replicas.map(({ node, version }) => `${this.#parts.nodes.nameOf(node)} (${version.slice(0, 7)})`).join(', ') ||
      'no node'
    );
  }

  #observe(
    replica: Placement['replicas'][number],
    running: Assignment | undefined,
    report: NodeReport | undefined,
  ): ObservedReplica {
    if (running === undefined) return { ...replica, standing: 'forbidden', condition: 'unknown', hasData: false };
    const status = statusIn(report, running.name, running.version);
    const { isRejected, isInterrupted } = status ?? {};
    const isRefusing = report !== undefined && report.refusal !== null;
    const standing = isRefusing ? 'forbidden' : this.#standing(replica.node, running);
    const detail = status?.detail?.slice(0, REASON_CHARACTERS_MAX);
    return {
      ...replica,
      standing: standing === 'up' && report === undefined && isGlobal(running.spec) ? 'away' : standing,
      healthyMs: status?.healthyMs,
      detail,
      condition: conditionOf(status),
      rejection:
        isRejected === true
          ? { reason: detail ?? '', ...(isInterrupted !== undefined && { isInterrupted }) }
          : undefined,
      earlyFailures: status?.earlyFailures,
      hasData: this.#parts.records.hasFolder(replica.node, running.name),
    };
  }

  #standing(id: string, { name, spec, author }: Assignment): Standing {
    const { platform, records, nodes, permissions, volumes } = this.#parts;
    const node = nodes.find(id);
    if ((volumes.holderOf(name, spec)?.node ?? id) !== id) return 'forbidden';
    if (node === undefined || permissions.revocation(name, spec, author) !== null) return 'forbidden';
    if (nodes.isOnline(id)) {
      if (node.capabilities === null) return 'away';
      return nodes.prohibitions(node, spec).length > 0 ? 'forbidden' : 'up';
    }
    if (systemClock.mono() - this.#cutOffAt < LIMITS.startupGraceMs) return 'away';
    const wanted = records.find(name).value.spec;
    if (wanted.failover === 'manual' && !isGlobal(wanted) && isSelected(node, wanted)) return 'away';
    // The other apps of its address already run elsewhere, so clients would not reach it even if its node returned.
    const isLeftBehind = this.#parts.layouts.groupOf(name)?.anchor !== undefined && !records.hasFolder(id, name);
    if (isLeftBehind && node.liveness !== 'suspect') return 'lost';
    const seenAt = this.#seenAt.get(id);
    const isAwaited = records.hasFolder(id, name) || waitsForReboot(wanted, records.placementOf(name).home, id);
    const unseenMs = isAwaited ? LIMITS.bootGraceMs : LIMITS.startupGraceMs;
    const graceMs = Math.max(
      node.liveness === 'stopped' ? stoppedGraceOf(this.#parts, node, name, wanted) : 0,
      seenAt === undefined ? unseenMs : 0,
    );
    const isUncertain = node.liveness === 'suspect' || (node.liveness === 'down' && !platform.members.hasFailed(id));
    return isUncertain || systemClock.mono() - (seenAt ?? this.#startedAt) < graceMs ? 'away' : 'lost';
  }
}

function statusIn(report: NodeReport | undefined, name: string, version: string): ReplicaStatus | undefined {
  return report?.replicas.find((each) => each.name === name && each.version === version);
}

function withholdsChange(
  status: ReplicaStatus | undefined,
  before: ServiceSpec | undefined,
  after: ServiceSpec,
): boolean {
  if (status?.withheld === undefined) return false;
  const { kept, removed } = containerChanges(before, after);
  return status.withheld.some(({ container }) => !kept.includes(container) && !removed.includes(container));
}

/** Adds to a plan the definitions that it needs, and why its versions failed. */
function placementAfter(
  before: Placement,
  planned: GlobalPlan,
  observed: readonly ObservedReplica[],
  known: ReadonlyMap<string, Assignment>,
): Placement {
  const isLost = ({ node }: PlacedReplica): boolean =>
    observed.some((each) => each.node === node && each.standing === 'lost');
  const used = planned.replicas
    .toSorted((a, b) => Number(isLost(a)) - Number(isLost(b)))
    .flatMap(({ version, earlier = version }) => [version, earlier]);
  const pinned = Object.values(planned.pinned ?? {});
  const onTrial = planned.replicas.filter((each) => each.isMonitored === true && !isLost(each));
  const first =
    pinned.length === 0 ? [] : [...planned.proven.slice(0, 1), ...pinned, ...onTrial.map(({ version }) => version)];
  const needed = [...new Set([...first, ...planned.proven.slice(0, 2), ...used])].flatMap(
    (version) => known.get(version) ?? [],
  );
  // Nodes that went offline at different times could need more versions than one value of the store holds.
  let bytes = 0;
  const kept = needed.filter(({ spec }) => {
    bytes += isGlobal(spec) ? Math.min(JSON.stringify(spec).length, LIMITS.storedSpecBytesMax) : 0;
    return bytes <= 3 * LIMITS.storedSpecBytesMax;
  });
  const [rejection] = observed.flatMap((each) =>
    each.rejection === undefined ? [] : [{ version: each.version, ...each.rejection }],
  );
  const [failure] = observed.flatMap(({ version, condition, detail: reason }) => {
    const hasJustFailed = planned.failed.includes(version) && !before.failed.includes(version);
    return hasJustFailed && condition === 'looping' && reason !== undefined ? [{ version, reason }] : [];
  });
  const next: Placement = {
    ...before,
    ...(rejection && { rejection }),
    ...(failure && { failure }),
    ...planned,
    versions: Object.fromEntries(kept.map((each) => [each.version, each.spec])),
    authors: Object.fromEntries(
      kept.flatMap((each) => (each.author === undefined ? [] : [[each.version, each.author]])),
    ),
    dismissed: before.dismissed.filter((node) => !planned.replicas.some((replica) => replica.node === node)),
  };
  if (!planned.failed.includes(next.rejection?.version ?? '')) delete next.rejection;
  if (!planned.failed.includes(next.failure?.version ?? '')) delete next.failure;
  return next;
}
