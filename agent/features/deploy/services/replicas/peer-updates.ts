/** Keeps the names of other services and the name servers current in this node's containers, in one pass for all of them. */
import { isIPv4 } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { lansOf } from '#agent/features/deploy/ingress/public/lans.ts';
import type { Publication } from '#agent/features/deploy/ingress/public/publication.ts';
import { isOftenAway } from '#agent/platform/peers/absence.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { DockerNeighbour, ServiceNetwork } from '#agent/platform/workloads/containers.ts';
import { SECOND } from '#core/time/time.ts';
import type { Parts } from '../cluster/parts.ts';
import { presenceOn } from '../cluster/presence.ts';
import { addsOnlyPublishedNames, peersOf, type PlacedService } from './peers.ts';
import {
  type LanNode,
  LingeringPorts,
  openPortsOf,
  type PublishingService,
  type RemotePorts,
  remotePortsOf,
} from './published-ports.ts';
import type { Relay } from './relay.ts';
import { hostOf } from '../public/addresses.ts';
import { isolationOf, joinedBy, neighboursOf } from '../public/networks.ts';
import type { Assignment, Placement } from '../records/records.ts';

/**
 * After a pass, newly published names wait for this many times the pass's duration, because each new app's name changes
 * every container.
 */
const PAUSE_PER_PASS = 30;
const PAUSE_MS_MAX = 30 * SECOND;
/** The pause ends early once no further name has come for this long. */
const QUIET_MS = 8 * SECOND;

interface Running {
  readonly version: string;
  /** The directory and the network that the service's containers have now. Undefined while that is unknown. */
  applied?:
    | { readonly directory: Directory; readonly inDocker: readonly DockerNeighbour[]; readonly network: ServiceNetwork }
    | undefined;
}

interface Directory {
  readonly published: Parameters<typeof peersOf>[1];
  readonly others: readonly PlacedService[];
  readonly lanAddress: string | undefined;
  readonly remotePorts: readonly RemotePorts[];
}

export class PeerUpdates {
  readonly #parts: Parts;
  readonly #relay: Relay;
  /** The services that have containers on this node, by name. */
  readonly #running = new Map<string, Running>();
  readonly #lingering = new LingeringPorts();
  #pausedUntil = -Infinity;
  /** The last directory. It is replaced only when its content changes, so it can be compared by identity. */
  #directory: Directory | undefined;
  /** The monotonic time at which `#directory` was last replaced. */
  #changedAt = -Infinity;

  constructor(parts: Parts, relay: Relay) {
    this.#parts = parts;
    this.#relay = relay;
  }

  async forStart(own: Assignment): Promise<ServiceNetwork> {
    this.#running.delete(own.name);
    const inDocker = await this.#parts.platform.workloads.containers.dockerNeighbours(own.name);
    return this.#networkOf(own, await this.#currentDirectory(), inDocker);
  }

  /**
   * Records which version of a service runs on this node. `version` is undefined if the service has no containers here.
   * Returns whether that has changed.
   */
  observe(name: string, version: string | undefined): boolean {
    if (this.#running.get(name)?.version === version) return false;
    if (version === undefined) this.#running.delete(name);
    else this.#running.set(name, { version });
    return true;
  }

  /**
   * Updates the peers of each running service. One service's error does not keep the other services from being updated.
   */
  async round(): Promise<void> {
    const { platform, records } = this.#parts;
    const failures: unknown[] = [];
    if (this.#running.size === 0) return this.#relay.resetAbandoned();
    const directory = await this.#currentDirectory();
    const beganAt = platform.clock.mono();
    const isPaused = beganAt < Math.min(this.#pausedUntil, this.#changedAt + QUIET_MS);
    for (const [name, running] of this.#running) {
      const spec = records.placementOf(name).versions[running.version];
      const { applied } = running;
      if (spec === undefined) continue;
      try {
        const inDocker = await platform.workloads.containers.dockerNeighbours(name);
        if (applied?.directory === directory && isDeepStrictEqual(applied.inDocker, inDocker)) continue;
        const network = await this.#networkOf({ name, spec }, directory, inDocker);
        if (isPaused && applied !== undefined && canWait(applied.network, network)) continue;
        // A start that began meanwhile has written the rules of its own version.
        if (this.#running.get(name) !== running) continue;
        running.applied = undefined;
        await platform.workloads.containers.setNetwork(name, network);
        running.applied = { directory, inDocker, network };
      } catch (error) {
        failures.push(error);
      }
    }
    const passMs = platform.clock.mono() - beganAt;
    if (!isPaused) this.#pausedUntil = beganAt + Math.min(PAUSE_MS_MAX, PAUSE_PER_PASS * passMs);
    this.#relay.resetAbandoned();
    await platform.workloads.containers.followNameServers();
    if (failures.length > 0) throw failures[0];
  }

  async #networkOf(
    own: Pick<Assignment, 'name' | 'spec'>,
    directory: Directory,
    inDocker: readonly DockerNeighbour[],
  ): Promise<ServiceNetwork> {
    const { published, others, lanAddress, remotePorts } = directory;
    const peers = peersOf(own, published, others, lanAddress, inDocker);
    const routes = await this.#relay.serve(own.name, peers, remotePorts);
    const isShared = inDocker.length > 0 || neighboursOf(own, others).length > 0;
    return { ...routes, isShared, ...isolationOf(own, others) };
  }

  async #currentDirectory(): Promise<Directory> {
    const present = directoryOf(this.#parts);
    const remotePorts = this.#lingering.update(present.remotePorts, this.#parts.platform.clock.mono());
    const directory = await withAddresses(this.#parts, { ...present, remotePorts });
    if (this.#directory !== undefined && isDeepStrictEqual(directory, this.#directory)) return this.#directory;
    this.#directory = directory;
    this.#changedAt = this.#parts.platform.clock.mono();
    return directory;
  }
}

const withoutPeers = (network: ServiceNetwork): ServiceNetwork => ({ ...network, peers: [] });

function canWait(before: ServiceNetwork, after: ServiceNetwork): boolean {
  return (
    addsOnlyPublishedNames(before.peers, after.peers) && isDeepStrictEqual(withoutPeers(before), withoutPeers(after))
  );
}

/** Adds the addresses of this node's containers, for the services that share a network. */
async function withAddresses({ platform }: Parts, directory: Directory): Promise<Directory> {
  const users = Map.groupBy(
    directory.others.flatMap((each) => [...new Set(joinedBy(each))]),
    (network) => network,
  );
  const others: PlacedService[] = [];
  for (const other of directory.others) {
    const isShared = joinedBy(other).some((network) => users.get(network)?.length !== 1);
    const addresses: Record<string, string | undefined> = {};
    if (isShared && other.node === undefined)
      for (const container of Object.keys(other.spec.containers ?? {}))
        addresses[container] = await platform.workloads.containers.addressOf(other.name, container);
    others.push({ ...other, addresses });
  }
  return { ...directory, others };
}

/**
 * Returns the names and addresses of all services. Of two services that use one name on a shared network, a protected
 * service wins, and then the older service.
 */
function directoryOf(parts: Parts): Directory {
  const { platform, records, nodes, permissions, publisher } = parts;
  const hosts = publisher.hosts();
  const hostsByService = Map.groupBy(hosts, ({ service }) => service);
  const publications = new Map(publisher.publications().map((each) => [each.service, each]));
  const rank = (name: string): number => Number(!permissions.isProtected(name));
  const others = records
    .all()
    .toSorted((a, b) => rank(a.key) - rank(b.key) || a.created - b.created)
    .map(({ key: name, value }): PlacedService => {
      const { versions } = records.placementOf(name);
      const replica = nearestReplica(parts, name, value.spec.mode === 'global', publications.get(name));
      const node = replica && nodes.find(replica.node);
      const ofLink = node?.self === false ? node.address?.replace(/:\d+$/, '') : undefined;
      // The members' link may use IPv6, which the containers lack.
      const address = hostsByService.get(name)?.[0]?.address ?? ofLink;
      const spec = versions[replica?.version ?? ''] ?? value.spec;
      const here = presenceOn(platform.members.self(), spec, records.placementOf(name));
      return {
        name,
        spec,
        address,
        here,
        node: node?.self === false ? node.aid : undefined,
      };
    });
  const addresses = new Map<unknown, string | undefined>(others.map(({ name, address }) => [name, address]));
  const published = hosts.map(({ host, service, address }) => ({
    host,
    service,
    address: address ?? addresses.get(service),
  }));
  const lanNodes = lanNodesOf(parts);
  const publishing = others.flatMap(
    (other) => publishingOf(parts, other, publications.get(other.name), lanNodes) ?? [],
  );
  const remotePorts = remotePortsOf(publishing, [...lanNodes.values()]);
  return { published, others, lanAddress: lansOf()[0]?.address, remotePorts };
}

/** Prefers a healthy replica, then this node's, then one that is online. A global service means this node's anyway. */
function nearestReplica(
  { nodes }: Parts,
  name: string,
  isGlobal: boolean,
  publication: Publication | undefined,
): Placement['replicas'][number] | undefined {
  const replicas = nodes.replicasOf(name);
  const own = replicas.find(({ node }) => nodes.find(node)?.self);
  if (own !== undefined && isGlobal) return own;
  const healthy = replicas.filter(({ node }) =>
    publication?.backends.some((backend) => backend.node === node && backend.state === 'healthy'),
  );
  if (healthy.length > 0) return healthy.find((each) => each === own) ?? healthy[0];
  return own ?? replicas.find(({ node }) => nodes.isOnline(node)) ?? replicas[0];
}

/** Returns the members by identity, without remote devices, whose links have the address of a router. */
function lanNodesOf({ platform, nodes, publisher }: Parts): ReadonlyMap<string, LanNode> {
  const { members } = platform;
  if (isRemote(members.self())) return new Map();
  const local = members.list().filter((member) => member.liveness !== 'left' && !isRemote(member));
  return new Map(
    local.map((member) => {
      const { aid, self: isSelf } = member;
      const known = isSelf ? lansOf().map(({ address }) => address) : [hostOf(member), ...publisher.addressesOf(aid)];
      const addresses = [...new Set(known)].filter((address) => isIPv4(address)).toSorted();
      return [
        aid,
        { aid, addresses, isSelf, isOnline: nodes.isOnline(aid), isOftenAway: isOftenAway(platform, member) },
      ];
    }),
  );
}

/** Returns undefined for a service that runs only outside this node's LAN. */
function publishingOf(
  { platform, nodes, records }: Parts,
  { name, spec, node: preferred = platform.members.self().aid }: PlacedService,
  publication: Publication | undefined,
  lanNodes: ReadonlyMap<string, LanNode>,
): PublishingService | undefined {
  const { versions } = records.placementOf(name);
  // A version does not include `publish`.
  const { publish } = records.definitions.local.get(name)?.value.spec ?? {};
  const placed = nodes.replicasOf(name).toSorted((a, b) => Number(b.node === preferred) - Number(a.node === preferred));
  const replicas = placed.flatMap(({ node: aid, version }) => {
    const node = lanNodes.get(aid);
    const backend = publication?.backends.find((each) => each.node === aid);
    return node === undefined
      ? []
      : { node, ports: openPortsOf(name, { ...(versions[version] ?? spec), publish }, backend) };
  });
  if (lanNodes.size === 0 || (placed.length > 0 && replicas.length === 0)) return undefined;
  const ports = replicas[0]?.ports ?? openPortsOf(name, { ...spec, publish });
  return { service: name, ports, floatingAddress: publication?.address, replicas };
}
