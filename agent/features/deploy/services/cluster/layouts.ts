/** Gathers what `place` needs from this node's copy of the store and its member list, and keeps the result until either changes. */
import { mountsWritableFile } from '#agent/platform/workloads/container-spec.ts';
import type { AddressGroup, VolumePlan, VolumeState } from '#agent/features/deploy/volumes/public/interfaces.ts';
import { REPLICATION_SKILL } from '#agent/features/deploy/volumes/public/support.ts';
import { copiesWanted } from '#agent/features/deploy/volumes/public/copies.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { isSelected, type Nodes } from './nodes.ts';
import {
  type App,
  type AppVolumes,
  type Cluster,
  type Host,
  type Layout,
  Load,
  place,
  rank,
} from '../placement/place.ts';
import { groupMoveWarnings } from '#agent/features/deploy/volumes/public/address-group.ts';
import { withGroups } from '../placement/address-groups.ts';
import { groupAddressOf } from './shared-address.ts';
import { followedDevicesOf, staysWithPaths } from '../placement/devices.ts';
import { waitsForReboot } from '../placement/home.ts';
import { reservedBytesOf } from '../placement/memory.ts';
import { closedAddressWarnings } from '../public/addresses.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { portsOf, isGlobal, versionOf } from '../public/versions.ts';
import { projectNodeOf } from '../records/project-node.ts';
import type { Records } from '../records/records.ts';
import { hasVolumes, type VolumeLink } from '../data/volume-link.ts';
import { isNodeSet, serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import { mayRunOwn, isRemote } from '#agent/platform/peers/remote.ts';

export interface Placed {
  readonly cluster: Cluster;
  readonly layouts: ReadonlyMap<string, Layout>;
  readonly plans: ReadonlyMap<string, VolumePlan>;
}

type Wanted = Pick<
  VolumePlan,
  | 'use'
  | 'volumes'
  | 'isManual'
  | 'isTied'
  | 'acceptsLoss'
  | 'on'
  | 'candidates'
  | 'awaitingDevice'
  | 'devices'
  | 'mountsFile'
  | 'allowed'
> &
  Pick<AppVolumes, 'receivers'>;

/**
 * Returns the name under which a service's volumes are placed. Leftover volumes get a trailing slash, which no service
 * name has, so that they are placed separately from a service of the same name without volumes.
 */
const appNameOf = (name: string, { use }: Wanted): string => (use === 'removed' ? `${name}/` : name);
const groupIn = ({ apps }: Cluster, name: string): AddressGroup | undefined =>
  apps.find((app) => app.name === name)?.group;
const idsOf = (members: readonly NodeView[]): string[] => members.map(({ aid }) => aid);

export class Layouts {
  readonly #platform: Platform;
  readonly #records: Records;
  readonly #nodes: Nodes;
  readonly #volumes: VolumeLink;
  #last: { readonly revision: number; readonly inputs: string; readonly placed: Placed } | undefined;
  /** The monotonic time since which each standby has been unable to take over, by service and then by standby. */
  readonly #unfitSince = new Map<string, ReadonlyMap<string, number>>();

  constructor(platform: Platform, records: Records, nodes: Nodes, volumes: VolumeLink) {
    this.#platform = platform;
    this.#records = records;
    this.#nodes = nodes;
    this.#volumes = volumes;
  }

  /** Returns the current placement of all services and volumes. Returns the same object until an input changes. */
  current(): Placed {
    const { members, clock, node } = this.#platform;
    const states = this.#volumes.states();
    const { revision } = this.#records;
    const inputs = JSON.stringify([
      revision,
      node.credentials.commitIndex(),
      Math.floor(clock.mono() / LIMITS.layoutMs),
      this.#relevant(members.list()).map((each) => [
        each.aid,
        each.liveness,
        each.access?.rights,
        each.capabilities,
        each.conditions,
      ]),
      Array.from(states.values(), ({ copies }) => copies),
    ]);
    if (this.#last?.inputs !== inputs) this.#last = { revision, inputs, placed: this.#place(states) };
    return this.#last.placed;
  }

  cluster(): Cluster {
    return this.current().cluster;
  }

  /**
   * Returns a service's `Layout.replicas`. Recomputes only if the store has changed since the last `current`, so a call
   * for each app is cheap.
   */
  replicaOrderOf(name: string): readonly string[] {
    const { layouts } = this.#last?.revision === this.#records.revision ? this.#last.placed : this.current();
    return layouts.get(name)?.replicas ?? [];
  }

  /** Returns the nodes in order of preference for one replica of a definition, which need not be stored yet. */
  rank(name: string, spec: ServiceSpec): readonly string[] {
    const { hosts, apps } = this.cluster();
    const one = { ...spec, replicas: 1 };
    const group = groupAddressOf(one) === undefined ? undefined : groupIn(this.supposing(name, one), name);
    return group?.order ?? rank(hosts, this.#appOf(name, one), new Load(apps)).map(({ id }) => id);
  }

  /** Returns the group of a service that shares its floating address. As cheap as `replicaOrderOf`. */
  groupOf(name: string): AddressGroup | undefined {
    const { cluster } = this.#last?.revision === this.#records.revision ? this.#last.placed : this.current();
    return groupIn(cluster, name);
  }

  /** Returns the cluster with a definition that is not stored yet. `folderNode` would get the app's live folders. */
  supposing(name: string, spec: ServiceSpec, folderNode?: string): Cluster {
    const { hosts, apps } = this.cluster();
    const { volumes, created = Infinity } = apps.find((each) => each.name === name) ?? {};
    const planned = this.#appOf(name, spec);
    const node = folderNode ?? volumes?.holder;
    const app = {
      ...planned,
      created,
      volumes,
      folderNode: folderNode ?? planned.folderNode,
      runsOn: node === undefined ? planned.runsOn : [node],
    };
    const others = apps.filter((each) => each.name !== name).map(({ group: _present, ...each }) => each);
    return withGroups({ hosts, apps: [...others, app] });
  }

  /**
   * Returns the members that placement considers. A remote device ignores the other remote devices, because nothing
   * moves between them.
   */
  #relevant(members: readonly NodeView[]): readonly NodeView[] {
    return isRemote(this.#platform.members.self()) ? members.filter((node) => node.self || !isRemote(node)) : members;
  }

  #place(states: ReadonlyMap<string, VolumeState>): Placed {
    const apps = new Map<string, App>();
    const wanted = new Map<string, Wanted>();
    for (const { key: name, value, created } of this.#records.all()) {
      const app = { ...this.#appOf(name, value.spec), created };
      apps.set(name, app);
      if (app.wantsVolumes && !isGlobal(value.spec)) wanted.set(name, this.#wantedBy(value.spec, app));
    }
    for (const [service, state] of states) {
      if (isNodeSet(service)) {
        wanted.set(service, this.#wantedOnNode(serviceOfSet(service), state));
        continue;
      }
      const want = wanted.get(service) ?? this.#wantedWithoutService(state);
      wanted.set(service, want);
      const name = appNameOf(service, want);
      const app = apps.get(name) ?? {
        name,
        memoryBytes: 0,
        ports: [],
        dataOn: [],
        wantsVolumes: true,
        candidates: want.candidates,
      };
      const volumes = this.#volumesOf(service, state, want);
      const returnsTo = this.#returnOf(service, state);
      apps.set(name, { ...app, runsOn: [state.holder], volumes: { ...volumes, returnsTo } });
    }
    for (const service of this.#unfitSince.keys()) if (!states.has(service)) this.#unfitSince.delete(service);

    const online = this.#relevant(this.#platform.members.online()).toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const cluster = withGroups({ hosts: online.flatMap((member) => hostOf(member) ?? []), apps: [...apps.values()] });
    const groups = new Map(cluster.apps.map(({ name, group }) => [name, group]));
    const layouts = place(cluster);
    const plans = new Map<string, VolumePlan>();
    for (const [name, want] of wanted)
      plans.set(name, {
        ...want,
        group: groups.get(appNameOf(name, want)),
        moveWarnings:
          want.use === 'running'
            ? [...this.#moveWarningsOf(name, states.get(name)), ...groupMoveWarnings(name, groups.get(name))]
            : [],
        epoch: states.get(name)?.epoch,
        folderNode: this.#records.deploymentsOf(name).folderNode,
        ...this.#homeOf(name, states.get(name)),
        isUsedByEarlierVersion: want.use === 'removed' && this.#isRemovingVolumes(name),
        isMovingIn: this.#records.definitions.local.get(name)?.value.movingIn !== undefined,
        layout: layouts.get(appNameOf(name, want))?.volumes,
      });
    return { cluster, layouts, plans };
  }

  /** Whether a running service has no volumes in its definition, but has some in its last proven version. */
  #isRemovingVolumes(name: string): boolean {
    const { replicas = 0 } = this.#records.definitions.local.get(name)?.value.spec ?? {};
    if (replicas === 0) return false;
    const { proven, versions } = this.#records.placementOf(name);
    const earlier = versions[proven[0] ?? ''];
    return earlier !== undefined && hasVolumes(earlier);
  }

  #homeOf(name: string, state: VolumeState | undefined): Pick<VolumePlan, 'homeNode' | 'waitsForReboot'> {
    const spec = this.#records.definitions.local.get(name)?.value.spec;
    if (spec === undefined || state === undefined) return {};
    const { home } = this.#records.placementOf(name);
    return { homeNode: home?.node, waitsForReboot: waitsForReboot(spec, home, state.holder) };
  }

  /** Returns the node to which volumes may return now. Those of a removed app go to its project to be copied. */
  #returnOf(name: string, { isChosen = false, isUpdating = false }: VolumeState): string | undefined {
    const spec = this.#records.definitions.local.get(name)?.value.spec;
    if (spec === undefined) return projectNodeOf(this.#records.deploymentsOf(name));
    const { home, proven } = this.#records.placementOf(name);
    const isRolledOut = spec.replicas === 0 || proven[0] === versionOf(spec);
    return home?.absence === 'ready' && isRolledOut && !isChosen && !isUpdating ? home.node : undefined;
  }

  #moveWarningsOf(name: string, state: VolumeState | undefined): readonly string[] {
    const spec = this.#records.definitions.local.get(name)?.value.spec;
    const from = this.#nodes.find(state?.holder ?? '');
    const hasFolders = this.#records.deploymentsOf(name).folderNode === state?.holder;
    return spec === undefined ? [] : closedAddressWarnings(name, spec, from, hasFolders);
  }

  #appOf(name: string, spec: ServiceSpec): App {
    const online = this.#relevant(this.#platform.members.online());
    const expectedBytes = Math.max(LIMITS.unmeasuredMemoryBytes, reservedBytesOf(spec));
    const { replicas, arrival, home, lastNodes = [], memoryBytes = expectedBytes } = this.#records.placementOf(name);
    const avoidsHome = ['crashed', 'disk-failed', 'unsteady'].includes(home?.absence ?? '');
    return {
      name,
      memoryBytes: spec.replicas === 0 ? 0 : Math.max(LIMITS.memoryBytesMin, memoryBytes),
      ports: portsOf(spec),
      runsOn: replicas.map(({ node }) => node),
      candidates: idsOf(online.filter((node) => this.#nodes.misses(node, name, spec).length === 0)),
      awaitingDevice: idsOf(online.filter((node) => this.#nodes.awaitsDevice(node, name, spec))),
      // Until the scheduler has seen the last move, the list may name a node that the owner has just chosen.
      crashedOn: replicas[0]?.node === this.#volumes.holderOf(name, spec)?.node ? (arrival?.crashedOn ?? []) : [],
      dataOn: idsOf(online).filter((node) => lastNodes.includes(node) || this.#records.hasFolder(node, name)),
      formerNodes: replicas.length === 0 ? this.#records.deploymentsOf(name).formerNodes : undefined,
      folderNode: this.#records.deploymentsOf(name).folderNode,
      homeNode: avoidsHome ? undefined : home?.node,
      wantsVolumes: hasVolumes(spec),
      address: groupAddressOf(spec),
      isGlobal: isGlobal(spec),
    };
  }

  #wantedBy(spec: ServiceSpec, { candidates: able, awaitingDevice = [] }: App): Wanted {
    const candidates = [...able, ...awaitingDevice];
    const isTied = staysWithPaths(spec) && !isRemote(this.#nodes.find(spec.on[0] ?? ''));
    // The owner has named no node for the copies of a tied service, so only verified nodes get one.
    const keepers = isTied ? this.#allowed({ on: [] }).filter(({ access }) => access?.admission === 'verified') : [];
    const allowed = [...this.#allowed(spec), ...keepers.filter(({ aid }) => !spec.on.includes(aid))];
    // A copy needs neither the node's selection nor the service's secrets.
    const stored = isTied ? { ...spec, on: [], needs: '', secrets: {} } : spec;
    const canReceive = (node: NodeView): boolean => candidates.includes(node.aid) || this.#nodes.canStore(node, stored);
    return {
      use: spec.replicas > 0 ? 'running' : 'stopped',
      volumes: spec.volumes ?? {},
      on: spec.on,
      isManual: spec.failover === 'manual' || isTied,
      isTied,
      acceptsLoss: spec.failover === 'always' && !isTied,
      mountsFile: Object.values(spec.containers ?? {}).some(mountsWritableFile),
      candidates,
      awaitingDevice,
      devices: followedDevicesOf(spec),
      allowed: idsOf(allowed),
      receivers: idsOf(allowed.filter(canReceive)),
    };
  }

  /**
   * Returns what one node's volumes of a global service need. They get no layout, so they stay on their node without
   * standbys.
   */
  #wantedOnNode(name: string, { holder }: VolumeState): Wanted {
    const { volumes, replicas = 0 } = this.#records.definitions.local.get(name)?.value.spec ?? {};
    const isPlaced = this.#records.placementOf(name).replicas.some(({ node }) => node === holder);
    const isUnwanted = replicas === 0 || this.#records.placementOf(name).stoppedOn?.includes(holder) === true;
    const isStopped = volumes !== undefined && isUnwanted && this.#nodes.find(holder) !== undefined;
    const idle = isStopped ? 'stopped' : 'removed';
    const on = [holder];
    return { use: isPlaced ? 'running' : idle, volumes: volumes ?? {}, on, candidates: on, allowed: on, receivers: [] };
  }

  /**
   * Returns what the volumes of a removed service need. They keep the service's last policy. New copies go only to
   * verified members, and a remote device keeps its own volumes.
   */
  #wantedWithoutService({ holder, standbys, kinds, policy }: VolumeState): Wanted {
    const { on: named = [], copies } = policy ?? {};
    const on = isRemote(this.#nodes.find(holder)) ? [holder] : named;
    const allowed = this.#allowed({ on });
    const isCandidate = ({ aid, self, liveness, access, capabilities }: NodeView): boolean => {
      const isInService = (self || liveness === 'up') && capabilities?.drain === undefined;
      return (
        isInService &&
        ([holder, ...standbys].includes(aid) || (access?.admission === 'verified' && access.remote !== true))
      );
    };
    const candidates = idsOf(allowed.filter(isCandidate));
    const volumes = Object.fromEntries(
      Object.entries(kinds).map(([name, kind]) => [name, { copies: kind === 'local' ? 1 : copies }]),
    );
    // The standbys of a service that was tied to its node are not among `on`.
    const keepers = idsOf(this.#allowed({ on: [] })).filter((node) => standbys.includes(node));
    const all = [...new Set([...idsOf(allowed), ...keepers])];
    return { use: 'removed', volumes, on, candidates, allowed: all, receivers: candidates };
  }

  #allowed(spec: Pick<ServiceSpec, 'on'>): readonly NodeView[] {
    return this.#platform.members
      .list()
      .filter((node) => node.liveness !== 'left' && isSelected(node, spec) && mayRunOwn(node));
  }

  #volumesOf(service: string, state: VolumeState, wanted: Wanted): AppVolumes {
    const { volumes, candidates, allowed, receivers, isTied = false } = wanted;
    const able = isTied ? receivers.filter((node) => this.#nodes.isOnline(node)) : candidates;
    const now = this.#platform.clock.mono();
    const earlier = this.#unfitSince.get(service);
    const unfit = state.standbys.filter((node) => !able.includes(node) || !canReplicate(this.#nodes.find(node)));
    const since = new Map(unfit.map((node) => [node, earlier?.get(node) ?? now]));
    this.#unfitSince.set(service, since);
    const unfitMs = Object.fromEntries(Array.from(since, ([node, at]) => [node, now - at]));
    return { ...state, standbysWanted: copiesWanted(state.kinds, volumes) - 1, isTied, allowed, receivers, unfitMs };
  }
}

const canReplicate = (member: NodeView | undefined): boolean =>
  member?.capabilities?.skills.includes(REPLICATION_SKILL) === true;

/** Converts a member to a placement host. Returns undefined until the member has reported its capabilities. */
function hostOf(member: NodeView): Host | undefined {
  if (member.capabilities === null) return undefined;
  const { memoryBytes, storage, sleeps, drain } = member.capabilities;
  return {
    id: member.aid,
    memoryBytes: Math.max(LIMITS.memoryBytesMin, memoryBytes - LIMITS.systemMemoryBytes),
    freeDiskBytes: storage.freeBytes,
    sleeps: sleeps === true,
    isEdge: member.capabilities.class === 'edge',
    canReplicate: canReplicate(member),
    isDraining: drain !== undefined,
  };
}
