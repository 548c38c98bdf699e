/**
 * Places each app: its replicas, the holder of its volumes, their standbys, and who continues it after a failure. Pure.
 * Every node evaluates it on its own copy of the store, so a takeover needs no scheduler (docs/internals/app-life.md).
 */
import type { AddressGroup, VolumeLayout, VolumeState } from '#agent/features/deploy/volumes/public/interfaces.ts';
import { assert } from '#core/errors/assert.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';

/** A member that is online. */
export interface Host {
  readonly id: string;
  /** The memory that the host's apps may use together. Always above 0. */
  readonly memoryBytes: number;
  readonly freeDiskBytes: number;
  /** True for a laptop. */
  readonly sleeps: boolean;
  readonly isEdge?: boolean;
  readonly canReplicate: boolean;
  readonly isDraining: boolean;
}

export interface AppVolumes extends Pick<
  VolumeState,
  'holder' | 'formerHolder' | 'arrivedFrom' | 'standbys' | 'canMove' | 'copies' | 'isUpdating'
> {
  readonly standbysWanted: number;
  /** The node to which the volumes move as soon as it can run the app. */
  readonly returnsTo?: string | undefined;
  /** See `VolumePlan.isTied`. */
  readonly isTied?: boolean;
  /** The members that may keep a copy, online or not. */
  readonly allowed: readonly string[];
  /** The members that could receive a copy now, even if they cannot run the app. */
  readonly receivers: readonly string[];
  /** How long each standby has been offline or unable to run the app. */
  readonly unfitMs: Readonly<Record<string, number>>;
}

export interface App {
  readonly name: string;
  /** The memory that one replica uses. 0 unless the app should run. */
  readonly memoryBytes: number;
  readonly ports: readonly string[];
  /** The nodes of the app's replicas, or only the holder once the app has volumes. */
  readonly runsOn: readonly string[];
  /** The hosts that could run the app now if they had its volumes. */
  readonly candidates: readonly string[];
  /**
   * The hosts that lack nothing but a hardware device of the app. They keep copies, so that the app's volumes can
   * follow the device.
   */
  readonly awaitingDevice?: readonly string[];
  /** The nodes on which the app has crashed after a move of its volumes (arrival.ts). */
  readonly crashedOn?: readonly string[];
  /** The nodes that have data of the app outside a volume, such as its stopped containers. */
  readonly dataOn: readonly string[];
  /** The nodes on which an app without a replica ran last. Its clients know their addresses. */
  readonly formerNodes?: readonly string[] | undefined;
  /** The node whose project folders show the app's volumes. */
  readonly folderNode?: string | undefined;
  /** The node at whose address clients know the app, unless the app must not return there (home.ts). */
  readonly homeNode?: string | undefined;
  readonly wantsVolumes: boolean;
  /** The floating address of an app that should run on one node. */
  readonly address?: string | undefined;
  /** The store's revision at which the app was created. */
  readonly created?: number | undefined;
  /** Set by `withGroups` if the app shares its address. */
  readonly group?: AddressGroup;
  /** True for a global app, whose replicas never move. */
  readonly isGlobal?: boolean;
  /** The state of the app's volumes. Undefined until they exist. */
  readonly volumes?: AppVolumes | undefined;
}

export interface Cluster {
  /** The online members. Their order is the same on every node, and breaks ties. */
  readonly hosts: readonly Host[];
  readonly apps: readonly App[];
}

export interface Layout {
  /** The nodes for an additional or replacement replica, best first. A specific version can still rule some out. */
  readonly replicas: readonly string[];
  readonly volumes?: VolumeLayout;
}

/** The memory that apps use on each node. */
export class Load {
  readonly #bytes = new Map<string, number>();

  constructor(apps: readonly App[]) {
    for (const { runsOn, memoryBytes } of apps) for (const node of runsOn) this.add(node, memoryBytes);
  }

  add(node: string, bytes: number): void {
    this.#bytes.set(node, (this.#bytes.get(node) ?? 0) + bytes);
  }

  /** Returns the fraction of the host's memory that apps would use with `addedBytes` more. 1 means all of it. */
  shareOf({ id, memoryBytes }: Host, addedBytes = 0): number {
    return ((this.#bytes.get(id) ?? 0) + addedBytes) / memoryBytes;
  }
}

export function place(cluster: Cluster): ReadonlyMap<string, Layout> {
  const load = new Load(cluster.apps);
  const failovers = new Map<string, Failover>();
  const successorsOf = (app: App, node: string): readonly string[] => {
    const failover = failovers.get(node) ?? failOver(cluster, node);
    failovers.set(node, failover);
    return failover.successors.get(app.name) ?? [];
  };
  const layoutOf = (app: App): Layout => {
    const ranked = rank(cluster.hosts, app, load);
    const { volumes } = app;
    if (volumes !== undefined) {
      const successors = successorsOf(app, volumes.holder);
      return { replicas: [volumes.holder], volumes: placeVolumes(app, volumes, ranked, successors) };
    }
    const unfit = app.runsOn.find((node) => !app.candidates.includes(node));
    const successors = unfit === undefined ? [] : successorsOf(app, unfit);
    return { replicas: [...new Set([...successors, ...idsOf(ranked)])] };
  };
  return new Map(cluster.apps.map((app) => [app.name, layoutOf(app)]));
}

/**
 * Sorts hosts for an app, best first. Hosts that await a device come last. Otherwise prefers the node of the app's
 * live folders, then hosts that have its data, then its home or former nodes, then servers,
 * then hosts that can replicate, then the least loaded.
 */
export function rank(hosts: readonly Host[], app: App, load: Load): readonly Host[] {
  const drawbacksOf = ({ id, sleeps, isEdge, canReplicate }: Host): number =>
    32 * Number(lacksDevice(app, id)) +
    16 * Number(app.folderNode !== id) +
    8 * Number(!app.dataOn.includes(id)) +
    4 * Number(app.homeNode !== id && app.formerNodes?.includes(id) !== true) +
    2 * Number(sleeps || isEdge === true) +
    Number(app.wantsVolumes && !canReplicate);
  const shareOf = (host: Host): number => load.shareOf(host, app.runsOn.includes(host.id) ? 0 : app.memoryBytes);
  const inGroup = ({ id }: Host): number => app.group?.order.indexOf(id) ?? 0;
  return hosts.toSorted(
    (a, b) => inGroup(a) - inGroup(b) || drawbacksOf(a) - drawbacksOf(b) || shareOf(a) - shareOf(b),
  );
}

interface Failover {
  /** For each app of the failed node, the hosts that can continue it, the chosen one first. */
  readonly successors: ReadonlyMap<string, readonly string[]>;
  /** The memory use of the nodes once all apps of the failed node have moved. */
  readonly load: Load;
}

/** Divides a failed node's apps among the other hosts, largest app first. */
export function failOver({ hosts, apps }: Cluster, failed: string): Failover {
  // An app that has just been taken over keeps its place in the order, so that the choices for the other apps stay the
  // same.
  const isAffected = ({ runsOn, volumes }: App): boolean => runsOn.includes(failed) || volumes?.formerHolder === failed;
  const before = apps.map((app) => (app.volumes && isAffected(app) ? { ...app, runsOn: [failed] } : app));
  const load = new Load(before);
  const successors = new Map<string, readonly string[]>();
  for (const app of largestFirst(before.filter(isAffected))) {
    const able = hosts.filter((host) => app.isGlobal !== true && canContinue(host, app));
    const order = idsOf(rank(able, app, load));
    successors.set(app.name, order);
    if (order[0] !== undefined) load.add(order[0], app.memoryBytes);
  }
  return { successors, load };
}

export const largestFirst = (apps: readonly App[]): readonly App[] =>
  apps.toSorted((a, b) => b.memoryBytes - a.memoryBytes || (a.name < b.name ? -1 : 1));

const idsOf = (hosts: readonly Host[]): readonly string[] => hosts.map(({ id }) => id);

const lacksDevice = ({ awaitingDevice = [] }: App, node: string): boolean => awaitingDevice.includes(node);
const canHold = (app: App, node: string): boolean => app.candidates.includes(node) || lacksDevice(app, node);

function canContinue({ id, canReplicate }: Host, app: App): boolean {
  const { runsOn, candidates, volumes } = app;
  if (runsOn.includes(id) || !canHold(app, id)) return false;
  if (volumes === undefined) return candidates.includes(id);
  // A standby without the devices takes over only to pass the volumes on to the node that has them.
  const canRunElsewhere = candidates.some((node) => !runsOn.includes(node));
  return canRunElsewhere && volumes.canMove && canReplicate && [volumes.holder, ...volumes.standbys].includes(id);
}

function placeVolumes(
  app: App,
  volumes: AppVolumes,
  ranked: readonly Host[],
  successors: readonly string[],
): VolumeLayout {
  const { holder, canMove, allowed } = volumes;
  const others = ranked.filter(({ id, canReplicate }) => id !== holder && canReplicate);
  const fit = others.filter(({ id }) => canHold(app, id));
  const possible = canMove ? [...bestCopyFirst(successors, volumes), ...idsOf(fit)] : [];
  const { candidates, crashedOn = [] } = app;
  const able = possible.filter((node) => candidates.includes(node));
  const untried = able.find((node) => !crashedOn.includes(node));
  const nextHolder = untried ?? able[0];
  const triesAnother = crashedOn.includes(holder) && untried !== undefined;
  // Only a holder that is online can hand over.
  const mustLeave = idsOf(ranked).includes(holder) && (!candidates.includes(holder) || triesAnother);
  const standbys = chooseStandbys(volumes, others, volumes.isTied === true ? others : fit);
  assert(!standbys.includes(holder), 'the holder is not its own standby');
  assert(
    standbys.every((node) => allowed.includes(node)),
    'only an allowed node gets a copy',
  );
  const shared = able.find((node) => node === app.group?.node && node !== volumes.arrivedFrom);
  if (shared !== undefined && idsOf(ranked).includes(holder) && (mustLeave || volumes.isUpdating !== true))
    return { holder: shared, nextHolder: shared, standbys, successors };
  // A node without a copy gets one during the move. One whose copy lags may have a failing disk or link.
  const isCurrent = (node: string): boolean => !volumes.standbys.includes(node) || volumes.copies[node] === 'recent';
  const home = able.find((node) => node === volumes.returnsTo && !crashedOn.includes(node) && isCurrent(node));
  if (home !== undefined && !mustLeave && idsOf(ranked).includes(holder))
    return { holder: home, nextHolder: home, isReturn: true, standbys, successors };
  return { holder: mustLeave ? (nextHolder ?? holder) : holder, nextHolder, standbys, successors };
}

/**
 * Returns the standbys for an app's volumes. Keeps current standbys where possible, because a new standby needs a full
 * copy. `others` are the hosts that can replicate, and `fit` are those of them that can also run the app.
 */
function chooseStandbys(volumes: AppVolumes, others: readonly Host[], fit: readonly Host[]): readonly string[] {
  const { holder, standbys, standbysWanted, allowed, receivers, unfitMs } = volumes;
  const hostOf = (node: string): Host | undefined => others.find(({ id }) => id === node);
  const isOnline = (node: string): boolean => hostOf(node) !== undefined;
  const isUnfitFor = (node: string, ms: number): boolean => (unfitMs[node] ?? 0) >= ms;
  const givesWay = (node: string): boolean =>
    hostOf(node)?.isDraining === true || isUnfitFor(node, LIMITS.replaceStandbyMs);
  const newAmong = (hosts: readonly Host[]): readonly string[] =>
    idsOf(hosts.filter(({ id, sleeps }) => !sleeps && receivers.includes(id)));

  const onlineFirst = standbys
    .filter((node) => node !== holder && allowed.includes(node))
    .sort((a, b) => Number(isOnline(b)) - Number(isOnline(a)));
  const current = bestCopyFirst(onlineFirst, volumes);
  const preferred = new Set([...current.filter((node) => !givesWay(node)), ...newAmong(fit), ...current]);
  const chosen = [...preferred].slice(0, standbysWanted);
  // The offline standbys stay beside the added standby, whose first copy may take hours.
  const reachesNone = chosen.every((node) => !isOnline(node) && isUnfitFor(node, LIMITS.addStandbyMs));
  const [added] = [...current.filter(isOnline), ...newAmong(fit), ...newAmong(others)];
  if (chosen.length > 0 && reachesNone && added !== undefined) chosen.push(added);
  return chosen.sort();
}

function bestCopyFirst(nodes: readonly string[], { copies }: AppVolumes): readonly string[] {
  const orderOf = (node: string): number => ['recent', 'old', undefined].indexOf(copies[node]);
  return nodes.toSorted((a, b) => orderOf(a) - orderOf(b));
}
