/**
 * Determines which node coordinates alerts, and collects the conditions that it evaluates: its own view of the
 * membership, and the other nodes' reports.
 */
import { quorumMargin } from '#agent/features/cluster/status/public/quorum-margin.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { hasFailedFeature } from '#agent/platform/health/health.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Observation } from './engine.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';
import type { ProblemWatch } from './problem-watch.ts';
import type { AlertSettings, Breach, Rule } from './records.ts';
import { CRITICAL_PROBLEM, membershipConditions, rulesOf } from './rules.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { mayBeAway } from '#agent/platform/peers/absence.ts';

/**
 * Maps a built-in rule to the more serious rule that suppresses it for the same node, so that a dead node causes only
 * one alert.
 */
const COVERING_RULES: Readonly<Record<string, string>> = { 'quorum-at-risk': 'node-down', 'node-down': 'quorum-lost' };

/**
 * The code of the problem that `status` shows for each of these metric rules. For other rules, `status` shows the
 * alert's summary.
 */
const PROBLEM_CODES = new Map([
  ['heat', 'HOT'],
  ['under-voltage', 'UNDER_VOLTAGE'],
]);

export class MeshWatch {
  /**
   * The node that coordinates alerts: the leader or, without a quorum or if the leader's alerts feature has failed, the
   * first reachable voter. Undefined during an election and outside a mesh.
   */
  coordinator: NodeView | undefined;
  hasLeader = false;
  readonly problems: ProblemWatch;
  readonly #platform: Platform;
  readonly #reports = new Map<string, { readonly at: number; readonly breaches: readonly Breach[] }>();
  /**
   * Since when each membership rule's condition has held, by rule and node. Every node keeps these times, so a new
   * leader does not restart them.
   */
  #conditions = new Map<string, ReadonlyMap<string, { readonly name: string; readonly since: number }>>();
  #ledAt: number;

  constructor(platform: Platform, problems: ProblemWatch) {
    this.problems = problems;
    this.#platform = platform;
    this.#ledAt = platform.clock.now().mono;
  }

  refresh(): void {
    const status = { ...this.#platform.node.ownStatus(), nodes: this.#platform.members.list() };
    const { mono, wall } = this.#platform.clock.now();
    const margin = quorumMargin(status) ?? -1;
    const nodes = status.state === 'member' ? status.nodes : [];
    const online = nodes.filter(({ self, liveness }) => self || liveness === 'up');
    const leader = margin >= 0 ? online.find((node) => node.leader) : undefined;
    this.hasLeader = leader !== undefined;
    if (this.hasLeader || nodes.length === 0) this.#ledAt = mono;
    // A laptop that was carried out of the house must not report the mesh as down.
    const staysOn = (node: NodeView): boolean =>
      node.capabilities?.sleeps !== true && !isRemote(node) && !mayBeAway(this.#platform, node.aid);
    const candidates = online.filter(
      (node) => (staysOn(node) || !nodes.some(staysOn)) && !hasFailedFeature(node, 'alerts'),
    );
    const [deputy] = candidates.sort((a, b) => Number(b.voter) - Number(a.voter) || (a.aid < b.aid ? -1 : 1));
    if (leader === undefined) this.coordinator = mono - this.#ledAt >= LIMITS.leaderlessMs ? deputy : undefined;
    else this.coordinator = hasFailedFeature(leader, 'alerts') ? deputy : leader;
    const startOf = (rule: string, lastSeen: number | null): number => {
      const silentMs = rule === 'node-down' && lastSeen !== null ? Math.max(0, wall - lastSeen) : 0;
      return mono - Math.min(silentMs, LIMITS.detectionMsMax);
    };
    // A remote device needs time to reconnect after its relay returns, so its own absence counts only from then.
    const sinceOf = (rule: string, aid: string): number | undefined =>
      rule === 'node-down' && this.#hasOfflineRelay(aid) ? mono : this.#conditions.get(rule)?.get(aid)?.since;
    const excused = this.problems.excused();
    const expected = nodes.filter(({ aid }) => !excused.has(aid));
    this.#conditions = new Map(
      [...membershipConditions(expected, margin, this.hasLeader)].map(([rule, affected]) => [
        rule,
        new Map(
          affected.map(({ aid, name, lastSeen }) => [
            aid,
            { name, since: sinceOf(rule, aid) ?? startOf(rule, lastSeen) },
          ]),
        ),
      ]),
    );
  }

  report(from: string, breaches: readonly Breach[]): void {
    this.#reports.set(from, { at: this.#platform.clock.now().mono, breaches });
  }

  /**
   * Returns the nodes on which a rule's condition holds. A custom rule about a problem matches it at any severity, even
   * if another alert reports its cause.
   */
  observe(rule: Rule, settings: AlertSettings): readonly Observation[] {
    const isCustom = settings.rules.includes(rule);
    const isCritical = (name: string, aid: string): boolean =>
      rulesOf(settings).some(
        (each) => each.name === name && each.severity === 'critical' && (each.on?.includes(aid) ?? true),
      );
    const isReported = (name: string, aid: string): boolean =>
      this.#conditions.get(name)?.has(aid) === true && isCritical(name, aid);
    if (rule.problem !== undefined)
      return this.problems
        .observe(rule.problem, !isCustom, (aid) => isReported('node-down', aid))
        .filter(({ aid }) => rule.on?.includes(aid) ?? true);
    const { mono } = this.#platform.clock.now();
    if (rule.when === undefined)
      return [...(this.#conditions.get(rule.name) ?? [])]
        .filter(([aid]) => rule.on?.includes(aid) ?? true)
        .map(([aid, { name, since }]) => ({
          aid,
          name,
          ...(rule.name === 'quorum-at-risk' ? { detail: '' } : this.problems.consequencesOf(aid)),
          plain: this.problems.plainOf('NODE_DOWN', aid) ?? this.problems.plainOf('QUORUM_STALLED', ''),
          forMs: mono - since,
          ageMs: 0,
          isConsequence: !isCustom && isReported(COVERING_RULES[rule.name] ?? '', aid),
        }));
    return [...this.#reports].flatMap(([aid, { at, breaches }]) => {
      const breach = mono - at <= this.#validMsOf(aid) ? breaches.find((each) => each.rule === rule.name) : undefined;
      const name = breach && this.#member(aid)?.name;
      if (breach === undefined || name === undefined) return [];
      const { detail, forMs, subjects } = breach;
      const mayRepeat = rule.name === 'failed-service' && !isCustom && isCritical(CRITICAL_PROBLEM, aid);
      const isConsequence = mayRepeat && subjects?.every((service) => this.problems.isDown(service, aid)) === true;
      const plain = this.problems.plainOf(PROBLEM_CODES.get(rule.name) ?? '', aid);
      return [{ aid, name, detail, plain, forMs, ageMs: mono - at, isConsequence, ...(subjects && { subjects }) }];
    });
  }

  isUnknown(rule: Rule, aid: string, subjects: readonly string[] = []): boolean {
    const downMs = this.#platform.clock.now().mono - (this.#conditions.get('node-down')?.get(aid)?.since ?? Infinity);
    const mayHaveMoved = rule.problem === 'SERVICE_FAILING' && subjects.length > 0 && downMs >= LIMITS.failoverMs;
    if (mayHaveMoved && this.problems.areServing(subjects)) return false;
    if (rule.problem !== undefined) return this.problems.isUnknown(aid);
    const ageMs = this.#platform.clock.now().mono - (this.#reports.get(aid)?.at ?? Number.NEGATIVE_INFINITY);
    return rule.when !== undefined && ageMs > this.#validMsOf(aid) && this.#member(aid) !== undefined;
  }

  /** Whether this remote device connects through an offline relay node whose absence raises its own alert. */
  #hasOfflineRelay(aid: string): boolean {
    const relay = this.problems.relayOf(aid);
    return relay !== undefined && this.#conditions.get('node-down')?.has(relay) === true;
  }

  #validMsOf(aid: string): number {
    return LIMITS.reportValidMs + (isRemote(this.#member(aid)) ? LIMITS.remoteReportMs : 0);
  }

  #member(aid: string): NodeView | undefined {
    return this.#platform.members.list().find((node) => node.aid === aid);
  }
}
