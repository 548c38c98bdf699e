/** Runs placement on the mesh as a change would leave it, to say where each app would run and whether it could fail over. */
import type { SupposedMesh } from '#agent/platform/inventory/outlook.ts';
import { TASKS_OFF } from '#agent/platform/workloads/eligibility.ts';
import { REPLICATION_SKILL } from '#agent/features/deploy/volumes/public/support.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { Layouts } from '../cluster/layouts.ts';
import { isSelected, matches } from '../cluster/nodes.ts';
import type { Parts } from '../cluster/parts.ts';
import { hasVolumes } from '../data/volume-link.ts';
import { followedDevicesOf, lackedDevices } from '../placement/devices.ts';
import type { Assignment } from '../records/records.ts';

export type App = Pick<Assignment, 'name' | 'spec'>;

/** Why an app cannot leave its node. */
export interface Obstacle {
  readonly text: string;
  /** True if the app belongs on that node, so that a drain does not wait for it. */
  readonly isTied: boolean;
}

/** A replica that leaves its node. It has `to` or an `obstacle`, unless the app is global. */
export interface Departure {
  readonly from: NodeView;
  readonly to?: NodeView | undefined;
  readonly obstacle?: Obstacle | undefined;
}

export interface Placement {
  /** The identities of the nodes that run the app in the end. */
  readonly hosts: readonly string[];
  readonly departures: readonly Departure[];
  /** The replicas that stay on a node that does not suit them, because no other node can take them. */
  readonly stranded: readonly { readonly node: NodeView; readonly reasons: readonly string[] }[];
}

export interface Failover {
  /** Why the app would not fail over, or undefined if it would. */
  readonly obstacle: string | undefined;
}

/** The mesh without a change, and with it. */
export interface Forecasts {
  readonly before: Forecast;
  readonly after: Forecast;
}

/** The most nodes whose obstacles a plan lists for one app. */
const REASONS_MAX = 3;

export class Forecast {
  /** The real parts, for everything that the change leaves alone. */
  readonly #parts: Parts;
  readonly #outlook: SupposedMesh;
  readonly #refusing: ReadonlySet<string>;
  readonly #nodes: Parts['nodes'];
  readonly #layouts: Layouts;

  /** Without an outlook, forecasts the mesh as it is. `refusing` are nodes whose setting `tasks` is false now. */
  constructor(parts: Parts, outlook?: SupposedMesh, refusing: ReadonlySet<string> = new Set()) {
    const { platform, records, nodes, volumes, layouts } = parts;
    const quorum = platform.node.ownStatus().mesh?.quorum ?? 1;
    this.#parts = parts;
    this.#refusing = refusing;
    this.#outlook = outlook ?? { edits: new Map(), members: platform.members, quorum };
    const supposed = { ...platform, members: this.#outlook.members };
    this.#nodes = outlook === undefined ? nodes : nodes.among(outlook.members);
    this.#layouts = outlook === undefined ? layouts : new Layouts(supposed, records, this.#nodes, volumes);
  }

  /** Returns where the app runs once the scheduler has done its work. */
  placementOf(app: App): Placement {
    const { name, spec } = app;
    const present = this.#parts.nodes.replicasOf(name).flatMap(({ node }) => this.#parts.nodes.find(node) ?? []);
    const isGlobal = spec.mode === 'global';
    const hosts = new Set(present.map(({ aid }) => aid));
    const departures: Departure[] = [];
    const stranded: Placement['stranded'][number][] = [];
    for (const from of present) {
      const standing = this.#standingOf(app, from);
      if (standing === 'stays') continue;
      const obstacle = isGlobal ? undefined : this.#whyStuck(app, from, hosts);
      if (standing === 'misplaced' && isGlobal) continue;
      if (standing === 'misplaced' && obstacle !== undefined) {
        stranded.push({ node: from, reasons: this.#obstacles(app, this.#nodes.find(from.aid) ?? from) });
        continue;
      }
      const [to] = isGlobal || obstacle !== undefined ? [] : this.#targetsFor(app, hosts);
      departures.push({ from, to, obstacle });
      hosts.delete(from.aid);
      if (to !== undefined) hosts.add(to.aid);
    }
    const holder = this.#parts.volumes.holderOf(name, spec)?.node;
    const { stoppedOn = [] } = this.#parts.records.placementOf(name);
    const free = this.#targetsFor(app, hosts).filter(({ aid }) => !stoppedOn.includes(aid) && aid === (holder ?? aid));
    const added = isGlobal ? free : free.slice(0, Math.max(0, spec.replicas - present.length));
    return { hosts: [...hosts, ...added.map(({ aid }) => aid)], departures, stranded };
  }

  /** Returns why no other node could run the app in place of `host`. `taken` are the nodes of its replicas. */
  whyNoMove({ name, spec }: App, host: NodeView, taken: ReadonlySet<string>): Obstacle | undefined {
    const tied = (text: string): Obstacle => ({ text, isTied: true });
    const stuck = (text: string): Obstacle => ({ text, isTied: false });
    const others = this.#outlook.members.online().filter(({ aid }) => aid !== host.aid);
    const free = others.filter(({ aid }) => !taken.has(aid));
    const onlyDevice = followedDevicesOf(spec).find((device) =>
      free.every((other) => lackedDevices(other, spec).includes(device)),
    );
    if (onlyDevice !== undefined) return tied(`no other node has its device ${onlyDevice}`);
    if (spec.on.length === 1) return tied(`it is pinned to ${host.name}`);
    const isLocal = this.#parts.volumes.holderOf(name, spec)?.canMove === false;
    if (isLocal) return tied(`a volume of it is only on ${host.name}`);
    const [first] = free.filter((other) => isSelected(other, spec));
    if (first === undefined) return stuck(`no other node ${others.length > 0 ? 'that may run it ' : ''}is online`);
    if (this.#targetsFor({ name, spec }, new Set([host.aid, ...taken])).length > 0) return undefined;
    return stuck(`no other node can take it (${first.name}: ${this.#obstacles({ name, spec }, first).join(', ')})`);
  }

  /** Returns why the app would not move by itself after a failure of `host`, although it could be moved. */
  whyNotAutomatic({ name, spec }: App, host: string): string | undefined {
    if (spec.failover === 'manual') return 'its failover is manual';
    const { members, quorum } = this.#outlook;
    const voters = members.online().filter(({ voter }) => voter);
    const keepsQuorumWithout = (node: string): boolean => voters.filter(({ aid }) => aid !== node).length >= quorum;
    // The holder of volumes must also be able to go on without its standby.
    const standbys = this.#parts.volumes.states().get(name)?.standbys ?? [];
    const needed = [host, ...(members.online().some(({ aid }) => aid === host) ? standbys : [])];
    return needed.every(keepsQuorumWithout) ? undefined : 'too few voters are online for an automatic failover';
  }

  /** Returns whether the app would fail over from the node on which it ends up. Undefined unless it has one replica. */
  failoverOf(app: App): Failover | undefined {
    const [only = '', second] = this.placementOf(app).hosts;
    const host = this.#parts.nodes.find(only);
    if (host === undefined || second !== undefined || app.spec.mode === 'global') return undefined;
    return { obstacle: this.whyNoMove(app, host, new Set())?.text ?? this.whyNotAutomatic(app, host.aid) };
  }

  /** Returns why no node could run a stopped app, or undefined if one could. */
  whyNoStart(app: App): string | undefined {
    if (this.#targetsFor(app, new Set()).length > 0) return undefined;
    const reasons = this.#outlook.members
      .online()
      .filter((node) => isSelected(node, app.spec))
      .slice(0, REASONS_MAX)
      .map((node) => `${node.name}: ${this.#obstacles(app, node).join(', ')}`);
    if (reasons.length > 0) return reasons.join('; ');
    const pinned = this.#parts.nodes.withNames(app.spec).on;
    return pinned.length > 0 ? `it is pinned to ${pinned.join(' or ')}` : 'no node that may run it is online';
  }

  /** `misplaced` replicas move only if another node can take them. `ends` replicas stop in any case. */
  #standingOf(app: App, { aid }: NodeView): 'stays' | 'misplaced' | 'ends' {
    const { change } = this.#outlook.edits.get(aid) ?? {};
    const node = this.#nodes.find(aid);
    if (node === undefined || (change !== undefined && change !== 'readdress')) return 'ends';
    const isUnmatched = app.spec.mode === 'global' && node.capabilities !== null && !matches(node, app.spec);
    if (isUnmatched || this.#refusesWork(aid)) return 'ends';
    if (!this.#nodes.isOnline(aid)) return 'stays';
    if (this.#nodes.prohibitions(node, app.spec).length > 0) return 'ends';
    return this.#obstacles(app, node).length > 0 ? 'misplaced' : 'stays';
  }

  #whyStuck(app: App, from: NodeView, hosts: ReadonlySet<string>): Obstacle | undefined {
    const obstacle = this.whyNoMove(app, from, hosts);
    if (obstacle !== undefined) return obstacle;
    // Volumes follow placement, which does not know of a node's refusal.
    if (this.#refusesWork(from.aid) && hasVolumes(app.spec))
      return { text: `its volumes stay on ${from.name}, and ${TASKS_OFF}`, isTied: true };
    const text = this.#outlook.edits.get(from.aid)?.change === 'stop' ? this.whyNotAutomatic(app, from.aid) : undefined;
    return text === undefined ? undefined : { text, isTied: false };
  }

  /** Returns the nodes without a replica that could run the app, in the order of placement. */
  #targetsFor(app: App, taken: ReadonlySet<string>): readonly NodeView[] {
    const layout = this.#layouts.current().layouts.get(app.name);
    const online = this.#outlook.members.online().map(({ aid }) => aid);
    const order = new Set([layout?.volumes?.nextHolder ?? '', ...(layout?.replicas ?? []), ...online]);
    return [...order]
      .filter((aid) => online.includes(aid) && !taken.has(aid))
      .flatMap((aid) => this.#nodes.find(aid) ?? [])
      .filter((node) => isSelected(node, app.spec) && this.#obstacles(app, node).length === 0);
  }

  #obstacles({ name, spec }: App, node: NodeView): readonly string[] {
    const holder = spec.mode === 'global' ? undefined : this.#parts.volumes.holderOf(name, spec)?.node;
    const needsCopy = holder !== undefined && holder !== node.aid;
    const canCopy = node.capabilities?.skills.includes(REPLICATION_SKILL) === true;
    return [
      ...this.#nodes.obstacles(node, name, spec),
      ...(this.#refusesWork(node.aid) ? [TASKS_OFF] : []),
      ...(needsCopy && !canCopy ? ['cannot keep a copy of its volumes'] : []),
    ];
  }

  #refusesWork(node: string): boolean {
    const setting = this.#outlook.edits.get(node)?.settings?.['tasks'];
    return setting === undefined ? this.#refusing.has(node) : setting === false;
  }
}
