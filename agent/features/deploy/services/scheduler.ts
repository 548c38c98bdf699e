/** Assigns replicas to nodes. It acts on the leader of the log, and every write is a compare-and-swap. */
import { isDeepStrictEqual } from 'node:util';
import { packSpec } from './public/stored-spec.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Entry } from '#mesh/store/types.ts';
import type { ServiceSpec } from './public/spec.ts';
import { SERVICE_LIMITS as LIMITS } from './public/limits.ts';
import { refusalOf, type Reports } from './nodes.ts';
import type { Parts } from './parts.ts';
import { conditionOf, type ObservedReplica, plan, type Standing } from './plan.ts';
import { rankNodes } from './rank-nodes.ts';
import { type Assignment, type Definition, KEYS, type Placement } from './records.ts';
import { versionOf } from './public/versions.ts';

const REASON_CHARACTERS_MAX = 500;

export class Scheduler {
  readonly #parts: Parts;
  /** When each node was last seen online. */
  readonly #seenAt = new Map<string, number>();
  readonly #startedAt = systemClock.mono();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** One service's error does not keep the others from being scheduled. */
  async round(): Promise<void> {
    const { platform, records, nodes, volumes } = this.#parts;
    const entries = records.all();
    if (entries.length === 0) return;
    await volumes.connect();
    const online = platform.members.online();
    for (const { aid } of online) this.#seenAt.set(aid, systemClock.mono());
    if (!online.some(({ self, leader }) => self && leader)) return;
    const reports = nodes.reports();
    const errors: unknown[] = [];
    for (const entry of entries) await this.#schedule(entry, reports).catch((error: unknown) => errors.push(error));
    if (errors.length > 0) throw errors[0];
  }

  async #schedule(
    { key: name, value: { spec, author }, revision }: Entry<Definition>,
    reports: Reports,
  ): Promise<void> {
    const { platform, records } = this.#parts;
    const stored = records.placements.local.get(name);
    const before = records.placementOf(name);
    const wanted = versionOf(spec);
    const known = new Map<string, Assignment>(
      Object.entries(before.versions).map(([version, earlier]) => [
        version,
        { name, version, spec: earlier, author: before.authors[version] },
      ]),
    ).set(wanted, { name, version: wanted, spec, author });
    const observed = await Promise.all(
      before.replicas.map((replica) => this.#observe(replica, known.get(replica.version), reports)),
    );
    const fitting = new Map([...known].map(([version, each]) => [version, this.#fitting(each, spec.replicas)]));
    const step = (isWilling: (node: string) => boolean): ReturnType<typeof plan> =>
      plan({
        ...before,
        count: spec.replicas,
        version: wanted,
        replicas: observed,
        candidates: (version) => fitting.get(version)?.filter(isWilling) ?? [],
      });

    // Only the nodes that would get a replica are asked whether they accept one.
    const unwilling = new Set<string>();
    let planned = step(() => true);
    for (;;) {
      const added = planned.replicas.filter(({ node }) => !before.replicas.some((replica) => replica.node === node));
      const refusing = (
        await Promise.all(added.map(async ({ node }) => (refusalOf(await reports(node), spec) === null ? [] : [node])))
      ).flat();
      if (refusing.length === 0) break;
      for (const node of refusing) unwilling.add(node);
      planned = step((node) => !unwilling.has(node));
    }

    const kept = [...known.values()].filter(
      ({ version }) =>
        planned.proven.slice(0, 2).includes(version) || planned.replicas.some((replica) => replica.version === version),
    );
    const [rejection] = observed.flatMap(({ version, rejection: reason }) =>
      reason === undefined ? [] : [{ version, reason }],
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
    if (isDeepStrictEqual(next, before)) return;
    const packed = Object.fromEntries(kept.map((each) => [each.version, packSpec(each.spec)]));
    const { succeeded } = await platform.store.transact({
      checks: [
        { kind: 'revision', key: KEYS.definitions + name, equals: revision },
        { kind: 'revision', key: KEYS.placements + name, equals: stored?.revision ?? 0 },
      ],
      writes: [{ kind: 'put', key: KEYS.placements + name, value: { ...next, versions: packed } }],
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

  async #observe(
    replica: Placement['replicas'][number],
    running: Assignment | undefined,
    reports: Reports,
  ): Promise<ObservedReplica> {
    if (running === undefined) return { ...replica, standing: 'forbidden', condition: 'unknown', hasData: false };
    const report = await reports(replica.node);
    const status = report?.replicas.find(({ name, version }) => name === running.name && version === running.version);
    const isRefusing = report !== undefined && report.refusal !== null;
    const standing = isRefusing ? 'forbidden' : this.#standing(replica.node, running);
    const detail = status?.detail?.slice(0, REASON_CHARACTERS_MAX);
    return {
      ...replica,
      standing,
      detail,
      condition: conditionOf(status),
      rejection: status?.isRejected === true ? (detail ?? '') : undefined,
      earlyFailures: status?.earlyFailures,
      hasData: this.#hasData(replica.node, running.name),
    };
  }

  #hasData(node: string, name: string): boolean {
    return this.#parts.records.foldersOn(node).some((folder) => folder.name === name);
  }

  #standing(id: string, { name, spec, author }: Assignment): Standing {
    const { platform, nodes, permissions, volumes } = this.#parts;
    const node = nodes.find(id);
    if ((volumes.holderOf(name, spec)?.node ?? id) !== id) return 'forbidden';
    if (node === undefined || permissions.revocation(name, spec, author) !== null) return 'forbidden';
    if (nodes.isOnline(id)) {
      if (node.capabilities === null) return 'away';
      return nodes.prohibitions(node, spec).length > 0 ? 'forbidden' : 'up';
    }
    const seenAt = this.#seenAt.get(id);
    const unseenMs = this.#hasData(id, name) ? LIMITS.bootGraceMs : LIMITS.startupGraceMs;
    const graceMs = Math.max(
      node.liveness === 'stopped' ? LIMITS.stoppedGraceMs : 0,
      seenAt === undefined ? unseenMs : 0,
    );
    const isUncertain = node.liveness === 'suspect' || (node.liveness === 'down' && !platform.members.hasFailed(id));
    return isUncertain || systemClock.mono() - (seenAt ?? this.#startedAt) < graceMs ? 'away' : 'lost';
  }

  #fitting({ name, spec, author }: Assignment, count: ServiceSpec['replicas']): readonly string[] {
    const mayStart = this.#parts.permissions.refusal(name, spec, author, Math.min(count, spec.replicas)) === null;
    return mayStart ? rankNodes(this.#parts, name, spec) : [];
  }
}
