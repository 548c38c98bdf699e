/**
 * Keeps the apps that share a floating address on one node, because only that node's ports are reached at the address.
 * Pure. One app of a group is its anchor: it moves as a single app does, and the others follow it.
 */
import type { AddressGroup } from '#agent/features/deploy/volumes/public/interfaces.ts';
import { type App, type Cluster, type Host, Load, rank } from './place.ts';

/** Returns the cluster in which each app that shares its address has its `group`. */
export function withGroups(cluster: Cluster): Cluster {
  const grouped = new Map<string, App>();
  for (const [address, apps] of Map.groupBy(cluster.apps, (app) => app.address)) {
    if (address === undefined || apps.length < 2) continue;
    for (const app of groupOf(cluster, address, apps)) grouped.set(app.name, app);
  }
  return { ...cluster, apps: cluster.apps.map((app) => grouped.get(app.name) ?? app) };
}

/** Returns the apps with their group. An app that cannot run on the group's node gets none, and is placed alone. */
function groupOf(cluster: Cluster, address: string, apps: readonly App[]): readonly App[] {
  const possible = new Map(apps.map((app) => [app, possibleNodesOf(app, cluster.hosts)]));
  const canRunOn = (app: App, node: string | undefined): boolean => possible.get(app)?.includes(node ?? '') === true;
  const byPrecedence = apps.toSorted(comparePrecedence);
  const staying = byPrecedence.filter((app) => canRunOn(app, nodeOf(app)));
  const count = (holds: (app: App) => boolean): number => apps.filter(holds).length;
  const precedenceOf = (node: string): number => {
    const index = staying.findIndex((app) => nodeOf(app) === node);
    return index < 0 ? apps.length : index;
  };
  const hasCopyOn = ({ volumes }: App, node: string): boolean => volumes?.standbys.includes(node) === true;
  const order = rankForAll(cluster, apps).toSorted(
    (a, b) =>
      count((app) => canRunOn(app, b)) - count((app) => canRunOn(app, a)) ||
      precedenceOf(a) - precedenceOf(b) ||
      count((app) => hasCopyOn(app, b)) - count((app) => hasCopyOn(app, a)),
  );
  const [node] = order;
  if (node === undefined) return [];
  const members = byPrecedence.filter((app) => canRunOn(app, node));
  const group: AddressGroup = {
    address,
    node,
    anchor: members.find((app) => nodeOf(app) === node)?.name,
    apps: members.map(({ name }) => name),
    nodes: order.filter((each) => members.every((app) => canRunOn(app, each))),
    order,
  };
  return members.map((app) => {
    const { name, volumes } = app;
    const mayReturn = name === group.anchor && group.nodes.includes(volumes?.returnsTo ?? '');
    // An app that crashes does not try other nodes, which would interrupt the others or lose it the address.
    return {
      ...app,
      group,
      crashedOn: [],
      volumes: volumes && (mayReturn ? volumes : { ...volumes, returnsTo: undefined }),
    };
  });
}

/** Returns the node of an app. A new app with live folders starts on their node. */
const nodeOf = ({ runsOn, folderNode }: App): string | undefined => runsOn[0] ?? folderNode;

/** Sorts first the apps whose move costs most: those with live folders, then those with volumes, then the oldest. */
function comparePrecedence(a: App, b: App): number {
  const weightOf = ({ folderNode, wantsVolumes }: App): number =>
    2 * Number(folderNode !== undefined) + Number(wantsVolumes);
  return weightOf(b) - weightOf(a) || (a.created ?? 0) - (b.created ?? 0) || (a.name < b.name ? -1 : 1);
}

/** Returns the nodes on which an app could run with all its data. */
function possibleNodesOf(
  { candidates, runsOn, dataOn, wantsVolumes, volumes }: App,
  hosts: readonly Host[],
): readonly string[] {
  const present = candidates.filter((node) => runsOn.includes(node));
  if (volumes?.canMove === false || present.some((node) => dataOn.includes(node))) return present;
  const canHaveVolumes = (node: string): boolean => hosts.some(({ id, canReplicate }) => id === node && canReplicate);
  const isCopied = wantsVolumes && volumes !== undefined;
  return candidates.filter((node) => !isCopied || present.includes(node) || canHaveVolumes(node));
}

/** Ranks the hosts as for one new app of the size of all `apps`. Their own moves therefore change no rank. */
function rankForAll({ hosts, apps: all }: Cluster, apps: readonly App[]): readonly string[] {
  const whole: App = {
    name: '',
    memoryBytes: apps.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0),
    ports: [],
    runsOn: [],
    candidates: [],
    dataOn: [],
    wantsVolumes: apps.some(({ wantsVolumes }) => wantsVolumes),
  };
  return rank(hosts, whole, new Load(all.filter((app) => !apps.includes(app)))).map(({ id }) => id);
}
