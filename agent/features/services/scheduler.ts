/** Assigns replicas to nodes. It acts on the leader of the log, and every write is a compare-and-swap. */
import { isDeepStrictEqual } from 'node:util';
import type { Platform } from '#agent/platform/feature.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Entry } from '#mesh/store/types.ts';
import type { ServiceSpec } from './contract.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import type { Nodes, Reports } from './nodes.ts';
import { type ObservedReplica, plan, type Standing } from './plan.ts';
import { type Definition, KEYS, type Records, versionOf } from './records.ts';

export class Scheduler {
  readonly #platform: Platform;
  readonly #records: Records;
  readonly #nodes: Nodes;
  /** When each node was last seen online. */
  readonly #seenAt = new Map<string, number>();
  readonly #startedAt = performance.now();

  constructor(platform: Platform, records: Records, nodes: Nodes) {
    this.#platform = platform;
    this.#records = records;
    this.#nodes = nodes;
  }

  async round(): Promise<void> {
    const { entries } = this.#records.definitions.local.list('');
    if (entries.length === 0) return;
    const online = this.#platform.members.online();
    for (const { aid } of online) this.#seenAt.set(aid, performance.now());
    if (!online.some(({ self, leader }) => self && leader)) return;
    const reports = this.#nodes.reports();
    for (const entry of entries) await this.#schedule(entry, reports);
  }

  async #schedule({ key: name, value: { spec }, revision }: Entry<Definition>, reports: Reports): Promise<void> {
    const stored = this.#records.placements.local.get(name);
    const before = stored?.value.replicas ?? [];
    const version = versionOf(spec);
    const specs = { ...stored?.value.versions, [version]: spec };
    const current = before.map((replica) => ({ ...replica, standing: this.#standing(replica.node, spec, specs[replica.version] ?? spec) }));
    const isPlaced = current.length >= spec.replicas && current.every(({ standing }) => standing === 'fit' || standing === 'away');
    const free = isPlaced
      ? []
      : await this.#free(
          spec,
          before.map(({ node }) => node),
          reports,
        );
    const isSettled = current.every((replica) => (replica.standing === 'fit' ? replica.version === version : replica.standing !== 'forbidden'));
    if (isSettled && free.length === 0 && current.length <= spec.replicas) return;

    const observed = current.map(async (replica): Promise<ObservedReplica> => {
      const status = (await reports(replica.node))?.replicas.find((each) => each.name === name && each.version === replica.version);
      return { ...replica, isHealthy: status && status.state === 'healthy' };
    });
    const replicas = plan({ count: spec.replicas, version, replicas: await Promise.all(observed), free });
    if (isDeepStrictEqual(replicas, before)) return;
    const versions = Object.fromEntries(replicas.map((replica) => [replica.version, specs[replica.version]]));
    const { succeeded } = await this.#platform.store.transact({
      checks: [
        { kind: 'revision', key: KEYS.definitions + name, equals: revision },
        { kind: 'revision', key: KEYS.placements + name, equals: stored?.revision ?? 0 },
      ],
      writes: [{ kind: 'put', key: KEYS.placements + name, value: { replicas, versions } }],
    });
    const where = replicas.map((replica) => `${this.#nodes.nameOf(replica.node)} (${replica.version.slice(0, 7)})`).join(', ') || 'no node';
    if (succeeded) this.#platform.node.record({ code: 'SERVICE_PLACED', severity: 'info', text: `service ${name} is placed on ${where}` });
  }

  #standing(id: string, wanted: ServiceSpec, running: ServiceSpec): Standing {
    const node = this.#nodes.find(id);
    if (node === undefined) return 'forbidden';
    if (this.#nodes.isOnline(id)) {
      if (node.capabilities === null) return 'away';
      if (this.#nodes.prohibitions(node, running).length > 0) return 'forbidden';
      return this.#nodes.obstacles(node, wanted).length > 0 ? 'unfit' : 'fit';
    }
    const seenAt = this.#seenAt.get(id);
    const graceMs = node.liveness === 'stopped' ? LIMITS.stoppedGraceMs : seenAt === undefined ? LIMITS.startupGraceMs : 0;
    return node.liveness === 'suspect' || performance.now() - (seenAt ?? this.#startedAt) < graceMs ? 'away' : 'lost';
  }

  /** Prefers nodes where the port is unused, then those that never sleep, then those with fewer replicas and more memory. */
  async #free(spec: ServiceSpec, taken: readonly string[], reports: Reports): Promise<readonly string[]> {
    const fitting = this.#platform.members.online().filter((node) => !taken.includes(node.aid) && this.#nodes.obstacles(node, spec).length === 0);
    const placements = this.#records.placements.local.list('').entries;
    const cost = ({ aid, capabilities }: NodeView): number => {
      const hosted = placements.flatMap(({ value }) => value.replicas.filter(({ node }) => node === aid).map(({ version }) => value.versions[version]));
      const isPortTaken = spec.port !== undefined && hosted.some((other) => other?.port === spec.port);
      return (2 * Number(isPortTaken) + Number(capabilities?.sleeps === true)) * LIMITS.servicesMax + hosted.length;
    };
    fitting.sort((a, b) => cost(a) - cost(b) || (b.capabilities?.memoryBytes ?? 0) - (a.capabilities?.memoryBytes ?? 0));
    const willing = await Promise.all(fitting.map(async ({ aid }) => ((await reports(aid))?.refusal === null ? [aid] : [])));
    return willing.flat();
  }
}
