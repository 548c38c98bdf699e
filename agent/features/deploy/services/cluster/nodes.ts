/** Which members can run a service, and what they report. */
import { secretTitle } from '#mesh/approvals/secret-titles.ts';
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { eligibility } from '#agent/platform/workloads/eligibility.ts';
import { isFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { deviceObstacles, devicesOf } from '../placement/devices.ts';
import { hasServer, isMeantFor, NOT_FOR_EDGE } from '../placement/edge-nodes.ts';
import type { NodeReport } from '../public/schemas.ts';
import { serviceName, type ServiceSpec } from '../public/spec.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { Assignment, Placement, Records } from '../records/records.ts';
import { portsOf, versionOf } from '../public/versions.ts';
import type { VolumeLink } from '../data/volume-link.ts';
import { meetsNeeds } from '#agent/platform/peers/selection.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { RemoteReports } from './remote-reports.ts';

/** Fetches a node's report. Resolves to undefined if the node does not respond. */
export type Reports = (node: string) => Promise<NodeReport | undefined>;

export const NO_RESPONSE = 'no response; its agent may be restarting or busy';

export class Nodes {
  readonly remoteReports = new RemoteReports();
  readonly #platform: Platform;
  readonly #records: Records;
  readonly #secrets: Secrets;
  readonly #volumes: VolumeLink;
  /** A cache, by node, of the services that use each port. An entry is valid for one revision of the store. */
  readonly #ports = new Map<string, { readonly revision: number; readonly users: Map<string, { name: string }[]> }>();

  constructor(platform: Platform, records: Records, secrets: Secrets, volumes: VolumeLink) {
    this.#platform = platform;
    this.#records = records;
    this.#secrets = secrets;
    this.#volumes = volumes;
  }

  /** Returns the same judgements for other members, such as those that a plan supposes. */
  among(members: Platform['members']): Nodes {
    return new Nodes({ ...this.#platform, members }, this.#records, this.#secrets, this.#volumes);
  }

  find(id: string): NodeView | undefined {
    const member = this.#platform.members.get(id);
    return member?.liveness === 'left' ? undefined : member;
  }

  nameOf(id: string): string {
    return this.find(id)?.name ?? id.slice(0, 15);
  }

  withNames(spec: ServiceSpec): ServiceSpec {
    return { ...spec, on: spec.on.map((id) => this.find(id)?.name ?? id) };
  }

  isOnline(id: string): boolean {
    return this.#platform.members.get(id)?.liveness === 'up';
  }

  /**
   * Returns a service's replicas as the scheduler has assigned them, except that a replica follows a takeover of its
   * volumes at once.
   */
  replicasOf(name: string): Placement['replicas'] {
    const { replicas } = this.#records.placementOf(name);
    const [only] = replicas;
    if (only === undefined || replicas.length > 1 || this.isOnline(only.node)) return replicas;
    const spec = this.#records.definitions.local.get(name)?.value.spec;
    // During an update, only the scheduler knows which version should continue.
    if (spec === undefined || versionOf(spec) !== only.version) return replicas;
    return [{ ...only, node: this.#volumes.holderOf(name, spec)?.node ?? only.node }];
  }

  assignedTo(node: string): readonly Assignment[] {
    return this.#records.placements.local.list('').entries.flatMap(({ key: name, value: { versions, authors } }) => {
      const version = this.replicasOf(name).find((replica) => replica.node === node)?.version;
      // Any trusted member can write a placement, and the name becomes part of paths.
      if (version === undefined || !Object.hasOwn(versions, version) || !serviceName.safeParse(name).success) return [];
      const spec = versions[version];
      return spec === undefined ? [] : [{ name, version, spec, author: authors[version] }];
    });
  }

  /** Returns the reasons why a node cannot get a new replica. Empty if it can. */
  obstacles(node: NodeView, name: string, spec: ServiceSpec): readonly string[] {
    const holder = this.#volumes.holderOf(name, spec);
    const pinned =
      holder?.canMove === false && holder.node !== node.aid
        ? [`a local volume pins the service to ${this.nameOf(holder.node)}`]
        : [];
    const keeper = holder === undefined && spec.containers !== undefined ? this.#keeperOf(name, spec) : undefined;
    if (keeper !== undefined && keeper.aid !== node.aid) pinned.push(`its data is in a folder of ${keeper.name}`);
    // A hot or nearly full node is better than an empty folder on another.
    const runsWithData = this.#isPlaced(node.aid, name) && this.#records.hasFolder(node.aid, name);
    return [...this.misses(runsWithData ? { ...node, conditions: [] } : node, name, spec), ...pinned];
  }

  /** Returns the node for which an app waits, because it would start without its data on any other. */
  #keeperOf(name: string, spec: ServiceSpec): NodeView | undefined {
    const keeper = this.find(this.#records.nodeWithImageFolders(name, spec) ?? '');
    return keeper !== undefined && isSelected(keeper, spec) && spec.failover !== 'always' ? keeper : undefined;
  }

  /** Returns the reasons why a node could not run the service even if it had the service's data. */
  misses(node: NodeView, name: string, spec: ServiceSpec): readonly string[] {
    return [...this.#missesBesidesDevices(node, name, spec), ...deviceObstacles(node, spec)];
  }

  /** Whether the node could run the service if the service's hardware devices were moved to it. */
  awaitsDevice(node: NodeView, name: string, spec: ServiceSpec): boolean {
    return deviceObstacles(node, spec).length > 0 && this.#missesBesidesDevices(node, name, spec).length === 0;
  }

  #missesBesidesDevices(node: NodeView, name: string, spec: ServiceSpec): readonly string[] {
    const isThere = (): boolean =>
      this.#isPlaced(node.aid, name) || this.#volumes.holderOf(name, spec)?.node === node.aid;
    const isTiedThere = (): boolean =>
      isThere() && (devicesOf(spec).length > 0 || this.#records.hasFolder(node.aid, name));
    // Low memory keeps new services away, but evicts none: the kernel ends it by killing the largest process.
    const conditions = node.conditions.filter(({ kind }) => kind !== 'memory-low' || !isThere());
    return [
      ...this.#eligibility({ ...node, conditions }, spec).obstacles,
      ...(this.#isSparedAsEdge(node, spec) && !isTiedThere() ? [NOT_FOR_EDGE] : []),
      ...containerObstacles(node, spec),
      ...this.#keyObstacles(node, spec),
      ...this.#portConflicts(node.aid, name, spec),
    ];
  }

  /** A node that lacks an app's key gets it from an online node that has it, which is any voter. */
  #keyObstacles(node: NodeView, { sealed }: ServiceSpec): readonly string[] {
    if (sealed === undefined) return [];
    const readers = this.#secrets.dataKeys.readers(sealed.key);
    const canGetKey = readers.some((aid) => aid === node.aid || this.isOnline(aid));
    return canGetKey ? [] : ["lacks the app's key, and no node that has it is online"];
  }

  /** Whether a node could keep a copy of the service's volumes, for which it needs no Podman, port or memory. */
  canStore(node: NodeView, spec: ServiceSpec): boolean {
    const conditions = node.conditions.filter(({ kind }) => kind !== 'memory-low');
    return !this.#isSparedAsEdge(node, spec) && this.#eligibility({ ...node, conditions }, spec).obstacles.length === 0;
  }

  /**
   * Whether the service is kept off the node because that is an edge node and the mesh has a server. Remote devices
   * have stricter rules of their own.
   */
  #isSparedAsEdge(node: NodeView, spec: ServiceSpec): boolean {
    return node.capabilities?.class === 'edge' && !isMeantFor(node, spec) && hasServer(this.#platform.members.list());
  }

  /** Returns the reasons why a node must give up a replica even if no other node can take it. */
  prohibitions(node: NodeView, spec: ServiceSpec): readonly string[] {
    return this.#eligibility(node, spec).prohibitions;
  }

  /**
   * Returns a function that fetches each node's report at most once. A caller that polls passes the maximum age of a
   * cached report from a remote device. With `only`, a report may lack everything about other services.
   */
  reports(remoteAgeMsMax = 0, only?: string): Reports {
    const asked = new Map<string, ReturnType<Reports>>();
    return (node) => {
      const report = asked.get(node) ?? this.#recall(node, remoteAgeMsMax, only);
      asked.set(node, report);
      return report;
    };
  }

  /** Returns why each of these nodes cannot get a replica, or null if one of them can. */
  async whyNone(nodes: readonly NodeView[], name: string, spec: ServiceSpec, reports: Reports): Promise<string | null> {
    const reasons = await Promise.all(
      nodes
        .filter((node) => isSelected(node, spec))
        .map(async (node) => {
          const reason = this.obstacles(node, name, spec).join(', ') || (await reports(node.aid))?.refusal;
          return reason === null ? null : `${node.name}: ${reason ?? NO_RESPONSE}`;
        }),
    );
    const gone = spec.on.filter((id) => !this.#platform.members.list().some(({ aid }) => aid === id));
    reasons.push(...gone.map((id) => `${this.nameOf(id)}: chosen for it, but no longer a member`));
    return reasons.includes(null) ? null : reasons.slice(0, 8).join('; ') || 'each node runs at most one replica';
  }

  #isPlaced(node: string, name: string): boolean {
    return this.#records.placementOf(name).replicas.some((replica) => replica.node === node);
  }

  #eligibility(node: NodeView, spec: ServiceSpec): ReturnType<typeof eligibility> {
    const { on, needs, secrets } = spec;
    const wouldStandBy = on.includes(node.aid) && !isSelected(node, spec);
    const missing = Object.values(secrets).filter((name) => !this.#secrets.readers(name).includes(node.aid));
    return eligibility(node, {
      on,
      needs,
      isGlobal: spec.mode === 'global',
      prohibitions: wouldStandBy
        ? ['is a remote device, which shares no volumes; name it alone with --on']
        : missing.map(
            (name) => `lacks ${secretTitle(name)}; see \`robonet secret set\` or \`robonet node prepare ${node.name}\``,
          ),
    });
  }

  #portConflicts(node: string, name: string, spec: ServiceSpec): readonly string[] {
    const wanted = portsOf(spec);
    if (wanted.length === 0) return [];
    const { revision } = this.#records;
    if (this.#ports.get(node)?.revision !== revision) {
      const uses = this.assignedTo(node).flatMap((each) =>
        portsOf(each.spec).map((port) => ({ name: each.name, port })),
      );
      this.#ports.set(node, { revision, users: Map.groupBy(uses, ({ port }) => port) });
    }
    return wanted.flatMap((port) => {
      const other = this.#ports
        .get(node)
        ?.users.get(port)
        ?.find((user) => user.name !== name);
      return other === undefined ? [] : [`service ${other.name} uses port ${port}`];
    });
  }

  #recall(node: string, ageMsMax: number, only: string | undefined): ReturnType<Reports> {
    const member = this.find(node);
    if (!this.isOnline(node)) this.remoteReports.expire(node);
    if (ageMsMax === 0 || !isRemote(member) || !this.isOnline(node)) return this.#ask(node, only);
    const { entries } = this.#records.placements.local.list('');
    const own = entries.flatMap(({ value }) => value.replicas.filter((replica) => replica.node === node));
    return this.remoteReports.get(node, JSON.stringify([member?.incarnation, own]), ageMsMax, () => this.#ask(node));
  }

  /** Requests a node's report. Gives up when the node goes down, so that the wait does not delay a failover. */
  async #ask(node: string, only?: string): ReturnType<Reports> {
    if (!this.isOnline(node)) return undefined;
    const { rpc, members } = this.#platform;
    const timeoutMs = isRemote(this.find(node)) ? LIMITS.remoteResponseMsMax : LIMITS.responseMsMax;
    const down = new AbortController();
    const unsubscribe = members.onChange(() => {
      if (!this.isOnline(node)) down.abort();
    });
    try {
      return await rpc.call(node, 'services.report', { only }, { timeoutMs, signal: down.signal });
    } catch (error) {
      if (isFault(error) || down.signal.aborted) return undefined;
      throw error;
    } finally {
      unsubscribe();
    }
  }
}

function containerObstacles({ name, capabilities, access }: NodeView, { containers }: ServiceSpec): readonly string[] {
  if (containers === undefined || capabilities === null) return [];
  if (!capabilities.skills.includes(CONTAINERS_SKILL)) return [`no Podman; run \`robonet image setup --on ${name}\``];
  if (access?.rights.work === false && !isRemote({ access }))
    return [`may not read the mesh's images; run \`robonet node verify ${name}\``];
  const unfit = Object.values(containers).find(({ pin }) => pin?.architectures.includes(capabilities.arch) === false);
  return unfit === undefined ? [] : [`the image ${unfit.image} is not for its architecture, ${capabilities.arch}`];
}

type Selection = Pick<ServiceSpec, 'on' | 'mode' | 'volumes'>;

/**
 * Whether the service's `on` list allows the node. Stored definitions name nodes by identity, which survives a rename.
 */
export function isSelected(node: NodeView, spec: Selection): boolean {
  if (isRemote(node) && spec.mode !== 'global') return namesRemote(node.aid, spec);
  return spec.on.length === 0 || spec.on.includes(node.aid);
}

/**
 * Whether the service may run on this remote device. A remote device is never a standby, so a service with volumes must
 * name no other node.
 */
export function namesRemote(node: string, { on, volumes = {} }: Selection): boolean {
  return on.includes(node) && (on.length === 1 || Object.keys(volumes).length === 0);
}

/** Whether a global service is meant for the node. */
export const matches = (node: NodeView, spec: ServiceSpec): boolean =>
  isSelected(node, spec) && meetsNeeds(node, spec.needs);
