/** Whether all apps together fit after a node's failure, and which moves even out the nodes' memory. Pure. */
import { type App, type Cluster, failOver, type Host, largestFirst, Load, rank } from './place.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';

export interface Shortfall {
  /** The node whose failure the app would not survive. */
  readonly node: string;
  /**
   * What is lacking for a failover. `node` means that no other node both has a copy and can run the app, for example
   * because its port is taken.
   */
  readonly lacks: 'node' | 'memory' | 'disk' | 'images';
}

/**
 * Returns, by app name, why an app would not survive the failure of its node. Simulates the choices of a real failover.
 * An overfull node counts against every app that would move to it.
 */
export function shortfalls(
  cluster: Cluster,
  lacksImages: (node: string, app: string) => boolean,
): ReadonlyMap<string, Shortfall> {
  const found = new Map<string, Shortfall>();
  for (const { id: node } of cluster.hosts) {
    const { successors, load } = failOver(cluster, node);
    const arrivals = Map.groupBy(runningOn(cluster, node), ({ name }) => successors.get(name)?.[0]);
    for (const [successor, apps] of arrivals) {
      const host = cluster.hosts.find(({ id }) => id === successor);
      const lackOfAll = host === undefined ? 'node' : lackOn(host, apps.length, load);
      for (const { name, runsOn, volumes } of apps) {
        // Any standby may have the newest copy, and then takes over.
        const possible = successors.get(name)?.slice(0, volumes === undefined ? 1 : undefined) ?? [];
        const lacks = lackOfAll ?? (possible.some((each) => lacksImages(each, name)) ? 'images' : undefined);
        if (lacks !== undefined && runsOn.length === 1) found.set(name, { node, lacks });
      }
    }
  }
  return found;
}

/**
 * Returns the resource that a host lacks after `arrivals` apps have moved to it, if any. Images and copies of volumes
 * are not counted, because they take their space before the failure.
 */
function lackOn(host: Host, arrivals: number, load: Load): Shortfall['lacks'] | undefined {
  if (load.shareOf(host) > 1) return 'memory';
  return host.freeDiskBytes < arrivals * LIMITS.startDiskBytes ? 'disk' : undefined;
}

export interface Move {
  readonly app: App;
  readonly from: Host;
  readonly to: Host;
}

/**
 * Returns the moves that even out the nodes' memory, in the order in which to make them. A move restarts its app, so an
 * app moves at most once, and only for a clear gain.
 */
export function spread(cluster: Cluster): readonly Move[] {
  const moves: Move[] = [];
  let now = cluster;
  for (let move = nextMove(now); move !== undefined; move = nextMove(now)) {
    moves.push(move);
    now = after(now, move);
  }
  return moves;
}

/**
 * Whether to suggest `app spread`: true if it would move an app to a node with less than half the load of the app's
 * current node.
 */
export function isUneven(cluster: Cluster): boolean {
  const load = new Load(cluster.apps);
  const move = nextMove(cluster);
  return move !== undefined && load.shareOf(move.to) < load.shareOf(move.from) / 2;
}

const runningOn = ({ apps }: Cluster, node: string): readonly App[] =>
  apps.filter(({ runsOn, memoryBytes, isGlobal }) => isGlobal !== true && runsOn.includes(node) && memoryBytes > 0);

function nextMove(cluster: Cluster): Move | undefined {
  const load = new Load(cluster.apps);
  const isGain = ({ app: { memoryBytes }, from, to }: Move): boolean =>
    load.shareOf(to, memoryBytes) <= Math.min(1, load.shareOf(from, -memoryBytes / 2));
  for (const from of cluster.hosts.toSorted((a, b) => load.shareOf(b) - load.shareOf(a))) {
    const apps = largestFirst(runningOn(cluster, from.id));
    if (apps.length < 2) continue;
    const moves = apps
      .flatMap((app) => rank(cluster.hosts, app, load).map((to) => ({ app, from, to })))
      .filter((move) => isPossible(move) && isGain(move));
    const move = moves.find((each) => !needsCopy(each)) ?? moves[0];
    if (move !== undefined) return move;
  }
  return undefined;
}

export const needsCopy = ({ app, to }: Move): boolean => app.volumes?.standbys.includes(to.id) === false;

function isPossible({ app, from, to }: Move): boolean {
  const isFree = app.candidates.includes(to.id) && !app.runsOn.includes(to.id) && !to.sleeps;
  const volumesFollow = !app.wantsVolumes || (app.volumes?.canMove === true && to.canReplicate);
  return (
    isFree && volumesFollow && app.group === undefined && !app.dataOn.includes(from.id) && app.folderNode !== from.id
  );
}

function after({ hosts, apps }: Cluster, { app: moved, from, to }: Move): Cluster {
  const change = (app: App): App => {
    if (app === moved)
      return { ...app, runsOn: app.runsOn.map((node) => (node === from.id ? to.id : node)), candidates: [] };
    const sharesPort = app.ports.some((port) => moved.ports.includes(port));
    return sharesPort ? { ...app, candidates: app.candidates.filter((node) => node !== to.id) } : app;
  };
  return { hosts, apps: apps.map(change) };
}
