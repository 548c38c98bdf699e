/** Gathers the facts from which the scheduler decides each app's home, and whether the app returns there now. */
import { isOftenAway } from '#agent/platform/peers/absence.ts';
import { factsOf } from '#agent/platform/peers/selection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { isSelected, matches } from '../cluster/nodes.ts';
import type { Parts } from '../cluster/parts.ts';
import { hasVolumes } from '../data/volume-link.ts';
import { deviceObstacles } from '../placement/devices.ts';
import { absenceOf, type Home, needsHome, nextHome, type ReturnFacts } from '../placement/home.ts';
import type { NodeReport } from '../public/schemas.ts';
import type { ServiceSpec } from '../public/spec.ts';
import type { Placement } from '../records/records.ts';
import { type Observation, Steadiness } from './steadiness.ts';

export class Homes {
  readonly #parts: Parts;
  readonly #steadiness = new Steadiness();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Call this in every round, also on a node that does not lead. A node without a quorum cannot tell who has failed. */
  watchNodes(hasQuorum: boolean): void {
    const now = systemClock.mono();
    for (const node of this.#parts.platform.members.list())
      this.#steadiness.observe(node.aid, hasQuorum ? this.#observe(node) : 'paused', now);
  }

  /**
   * Returns the home that belongs to `placement`, which still has the earlier home. `reportOf` returns a node's report,
   * or undefined if there is none.
   */
  next(
    name: string,
    spec: ServiceSpec,
    placement: Placement,
    reportOf: (node: string) => NodeReport | undefined,
  ): Home | undefined {
    const { records, nodes, volumes, layouts } = this.#parts;
    const { folderNode: lastFolderNode, formerNodes = [] } = records.deploymentsOf(name);
    const folderNode = hasVolumes(spec) ? lastFolderNode : undefined;
    if (!needsHome(spec, folderNode)) return undefined;
    // For a port on 127.0.0.1, an app does not leave the apps that share its address.
    if (folderNode === undefined && layouts.groupOf(name) !== undefined) return undefined;
    const { home: before, replicas, proven, arrival } = placement;
    const [replica] = replicas;
    const holder = volumes.holderOf(name, spec);
    const node = holder?.node ?? replica?.node;
    const home = nextHome(before, {
      node,
      version: replica?.version,
      isEstablished: proven.length > 0 || formerNodes.includes(node ?? ''),
      isChosen: holder?.isChosen === true,
      folderNode,
      crashedOn: [...(arrival?.crashedOn ?? []), ...(replica?.tried ?? [])],
      suits: (id) => this.#suits(nodes.find(id), spec, id === node || id === folderNode),
    });
    const member = nodes.find(home?.node ?? '');
    if (home === undefined || member === undefined || node === undefined || node === home.node) return home;
    // A stopped app keeps its containers where it is. Only live folders need its volumes meanwhile.
    if (spec.replicas === 0 && home.node !== folderNode) return home;
    // A return that was due stays so under a new leader, and new live folders do not wait.
    const wasDue = before?.node !== home.node || before.absence === 'ready';
    const hasJustLeft = before?.node === home.node && before.absence === undefined;
    if (hasJustLeft) this.#steadiness.observe(home.node, 'paused', systemClock.mono());
    const report = reportOf(home.node);
    const absence = absenceOf({
      state: report?.isShuttingDown === true ? 'offline' : this.#stateOf(member, wasDue),
      canRunApp: nodes.obstacles(member, name, spec).length === 0 && report?.refusal === null,
      hasCrashed: home.crashedVersion !== undefined,
      hasDiskFailed: holder?.brokenHolders?.includes(home.node) === true,
      leavesData: holder === undefined && records.hasFolder(node, name),
    });
    return { ...home, absence };
  }

  #observe(node: NodeView): Observation {
    const { platform, nodes } = this.#parts;
    if (!nodes.isOnline(node.aid))
      return node.liveness === 'down' && platform.members.hasFailed(node.aid) ? 'failed' : 'paused';
    if (node.capabilities === null || isOutOfService(node)) return 'paused';
    // A condition such as heat drives apps away, and may end only because they have left.
    return factsOf(node).troubles.some(({ critical }) => critical) ? 'failed' : 'working';
  }

  #stateOf(node: NodeView, wasDue: boolean): ReturnFacts['state'] {
    if (!this.#parts.nodes.isOnline(node.aid)) return 'offline';
    if (isOutOfService(node)) return 'drained';
    // The node is unfit, however long it has been up.
    if (wasDue || this.#observe(node) === 'failed') return 'steady';
    return this.#steadiness.of(node.aid, systemClock.mono());
  }

  /** A node that is often away, such as a laptop, stays the home only while it has the app or its live folders. */
  #suits(node: NodeView | undefined, spec: ServiceSpec, hasAppOrFolders: boolean): boolean {
    const { platform, nodes } = this.#parts;
    if (node === undefined || !isSelected(node, spec)) return false;
    if (!hasAppOrFolders && isOftenAway(platform, node)) return false;
    const isKnown = nodes.isOnline(node.aid) && node.capabilities !== null;
    return !isKnown || (matches(node, spec) && deviceObstacles(node, spec).length === 0);
  }
}

/** Whether the node is drained or being updated. */
const isOutOfService = (node: NodeView): boolean => factsOf({ ...node, conditions: [] }).troubles.length > 0;
