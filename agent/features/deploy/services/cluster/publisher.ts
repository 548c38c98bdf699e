/**
 * Reports the published services and the health of their replicas to the ingress feature. Starts that feature only if a
 * service is published.
 */
import { inTerminal } from '#core/errors/advice.ts';
import type { Ingress } from '#agent/features/deploy/ingress/contract.ts';
import {
  type Backend,
  certificateSecret,
  HTTP_PORT,
  HTTPS_PORT,
  isSamePort,
  isWebPort,
  linksOf,
  type Port,
  type Publication,
  publicationOf,
} from '#agent/features/deploy/ingress/public/publication.ts';
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import { ControlLoop } from '#agent/platform/control/control-loop.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Touch } from '#agent/platform/contract/effects.ts';
import { isProtected } from '#agent/platform/definitions/protected-services.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { NodeReport, ReplicaStatus } from '../public/schemas.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { refused } from '../public/errors.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import {
  addressSettingsOf,
  describePort,
  endpointsOf,
  occupiedBy,
  publicationFor,
  routeTo,
  usesHostNetwork,
} from './endpoints.ts';
import type { Nodes } from './nodes.ts';
import { confinementOf, presenceOn } from './presence.ts';
import { withholdsFrontend } from './serving.ts';
import { requireShareable, sharersOf } from './shared-address.ts';
import type { Records } from '../records/records.ts';
import { isPrivileged, portsOf } from '../public/versions.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';

const STARTING_POLL_MS = 500;
/**
 * The polling interval for each starting replica. When many start at once, frequent polling would take processor time
 * from them.
 */
const POLL_MS_PER_STARTING = 100;
const WEB_PORTS = [HTTP_PORT, HTTPS_PORT].map((port) => describePort({ port, protocol: 'tcp' }));

type Reported = Pick<
  NodeReport['replicas'][number],
  | 'name'
  | 'version'
  | 'runningVersion'
  | 'state'
  | 'detail'
  | 'page'
  | 'isServing'
  | 'isReachable'
  | 'isUpdating'
  | 'withheld'
  | 'stopped'
>;

/** Returns a replica's report without its counters, which differ in every report and affect no publication. */
function withoutCounters(replica: Reported): Reported {
  const { name, version, runningVersion, state, detail, page, withheld, stopped } = replica;
  const { isServing, isReachable, isUpdating } = replica;
  return { name, version, runningVersion, state, detail, page, withheld, stopped, isServing, isReachable, isUpdating };
}

export class Publisher {
  readonly #platform: Platform;
  readonly #records: Records;
  readonly #nodes: Nodes;
  readonly #secrets: Secrets;
  readonly #reports = new Map<string, readonly Reported[]>();
  /** The web page that was last reported for each service, so that an app keeps its link while it restarts. */
  readonly #pages = new Map<string, ReplicaStatus['page']>();
  /** The monotonic time at which each node's agent shut down cleanly. The node's replicas keep running meanwhile. */
  readonly #stoppedAt = new Map<string, number>();
  readonly #asked = new Set<string>();
  /**
   * The monotonic time of the next poll of all nodes. Until then, only nodes with a replica that is not healthy are
   * polled.
   */
  #dueAt = -Infinity;
  readonly #loop: ControlLoop;
  #ingress: Ingress | undefined;

  constructor(platform: Platform, records: Records, nodes: Nodes, secrets: Secrets) {
    this.#platform = platform;
    this.#records = records;
    this.#nodes = nodes;
    this.#secrets = secrets;
    this.#loop = new ControlLoop(
      async () => (await platform.health.loop('publishing services').run(() => this.#poll())) ?? LIMITS.scheduleMs,
      platform.signal,
    );
  }

  /**
   * Sends the current services to the ingress feature. Call this before a replica starts, because the proxy may have to
   * release that replica's port.
   */
  sync(): void {
    this.#push();
    this.#loop.wake();
  }

  async check(name: string, spec: ServiceSpec, isMovingIn = false): Promise<void> {
    if (spec.publish === undefined) return;
    requireShareable({ name, spec }, sharersOf(this.#records, name, spec));
    const wanted = publicationFor(name, spec);
    if (!usesHostNetwork(spec) && !wanted.hasHttp && wanted.ports.length === 0 && portsOf(spec).length === 0)
      throw refused(`${name} has no port to publish`, inTerminal('Add --port with the port that it listens on.'));
    for (const other of this.#records.all()) {
      const port = wanted.ports.find(
        (each) =>
          other.key !== name &&
          !isWebPort(each) &&
          occupiedBy(other.key, other.value.spec).some((theirs) => isSamePort(theirs, each)),
      )?.port;
      if (port !== undefined) throw refused(`port ${String(port)} is taken by service ${other.key}`, 'Choose another.');
    }
    // Docker still has the ports of an app that is moving in.
    const ofDocker = isMovingIn ? [...occupiedBy(name, spec), ...wanted.ports.filter(isWebPort)] : [];
    const ports = wanted.ports.filter((each) => !ofDocker.some((held) => isSamePort(held, each)));
    const hasHttp = wanted.hasHttp && !ofDocker.some(({ port }) => port === HTTP_PORT);
    await (await this.#load()).check({ ...wanted, ports, hasHttp });
  }

  /** Throws if the name that a service would get from its own name is taken. */
  async checkDefaultName(name: string, { publish }: ServiceSpec): Promise<void> {
    if (publish !== undefined && publish.name === undefined)
      await (await this.#load()).check(publicationOf(name, {}, true));
  }

  /**
   * Returns the parts of a definition that need an admin: newly taking the proxy's ports, or any name, address or port
   * by which a protected service is reached. An app that moves in gets the proxy's ports by an approval instead.
   */
  touchesOf(name: string, spec: ServiceSpec, isMovingIn = false): readonly Touch[] {
    const before = this.#lastSpecOf(name);
    const had = before === undefined ? [] : endpointsOf(name, before);
    const wanted = endpointsOf(name, spec).filter((each) => !had.includes(each));
    const touches: Touch[] = [];
    const add = (reason: string, action: string): void =>
      void touches.push({ kind: 'admin', reason, action, excludesAgents: true, excludesPermits: true });
    // A service that already has the real port counts too, because a change could spread it to every node.
    const webPort = [...wanted, ...occupiedBy(name, spec).map(describePort)].find((each) => WEB_PORTS.includes(each));
    const waitsForApproval = isMovingIn || this.#isProtected(name) || isPrivileged(spec);
    if (webPort !== undefined && !waitsForApproval) add(`all names share ${webPort}`, 'use it');
    const published = publicationFor(name, spec).name;
    if (wanted.includes(`${published}.local`) && this.#secrets.readers(certificateSecret(published)).length > 0)
      add(`${published}.local has a certificate`, 'use that name');
    const known = [...this.#records.all(), ...this.#records.histories.local.list('').entries].map(({ key }) => key);
    for (const other of new Set(known)) {
      const theirs = other !== name && this.#isProtected(other) ? this.#lastSpecOf(other) : undefined;
      const taken = theirs && endpointsOf(other, theirs).find((each) => wanted.includes(each));
      if (taken !== undefined) add(`${other} is protected`, `use its ${taken}`);
    }
    const choosesOtherNodes =
      before !== undefined && (before.needs !== spec.needs || before.on.join() !== spec.on.join());
    for (const other of choosesOtherNodes ? sharersOf(this.#records, name, spec) : [])
      if (this.#isProtected(other.name)) add(`${other.name} is protected`, 'choose the nodes of its address');
    return touches;
  }

  async drain(name: string): Promise<void> {
    if (isRemote(this.#platform.members.self())) return;
    if (this.#records.all().some(({ key, value }) => key === name && value.spec.publish !== undefined))
      await this.#ingress?.drain(name);
  }

  linksOf(name: string, spec: ServiceSpec, page = this.#pages.get(name)): string[] {
    if (spec.publish === undefined || this.#isOnlyRemote(name)) return [];
    const publication = publicationFor(name, spec, page);
    return (
      this.#ingress?.linksOf(publication) ??
      linksOf(publication, this.#secrets.readers(certificateSecret(publication.name)).length > 0)
    );
  }

  /** Returns the published host names for this node's containers, which may start before the ingress feature does. */
  hosts(): ReturnType<Ingress['hosts']> {
    if (this.#ingress !== undefined) return this.#ingress.hosts();
    return this.publications().flatMap(({ name, service }) =>
      [`${name}.local`, `${name}.internal`].map((host) => ({ host, service, address: undefined })),
    );
  }

  /** Returns the LAN addresses that a node's proxy has announced. */
  addressesOf(node: string): readonly string[] {
    return this.#ingress?.addressesOf(node) ?? [];
  }

  /** Whether this node's proxy listens on a port at one of the node's addresses. */
  async hasProxyOn(port: Port, address: string): Promise<boolean> {
    // An interim proxy may serve before the ingress feature has started.
    if (this.#ingress === undefined && this.publications().length > 0) await this.#load();
    return this.#ingress?.listensOn(port, address) === true;
  }

  /** Returns the service's current definition, or its last definition if the service is stopped. */
  #lastSpecOf(name: string): ServiceSpec | undefined {
    const current = this.#records.definitions.local.get(name)?.value.spec;
    return current ?? this.#records.historyOf(name).findLast(({ spec }) => spec !== null)?.spec ?? undefined;
  }

  /** Whether the service is marked as protected or is privileged. An older agent writes no mark. */
  #isProtected(name: string): boolean {
    const spec = this.#lastSpecOf(name);
    return isProtected(this.#platform, name) || (spec !== undefined && isPrivileged(spec));
  }

  async #load(): Promise<Ingress> {
    this.#ingress ??= await this.#platform.use('ingress');
    const ingress = this.#ingress;
    this.#push();
    return ingress;
  }

  /**
   * Requests the reports that are due, and returns the milliseconds until the next poll. Does not await the reports, so
   * that an unresponsive node delays no other.
   */
  async #poll(): Promise<number> {
    const publications = this.publications();
    if (publications.length === 0 && this.#platform.store.raw.local.list('ingress/', { limit: 1 }).entries.length === 0)
      return LIMITS.checkMs;
    if (this.#ingress === undefined) await this.#load();
    else this.#push(publications);
    const now = systemClock.mono();
    const isDue = now >= this.#dueAt;
    if (isDue) this.#dueAt = now + LIMITS.scheduleMs;
    const backends = publications.flatMap((each) => each.backends).filter(({ state }) => isDue || state !== 'healthy');
    const reports = this.#nodes.reports();
    for (const node of new Set(backends.map((each) => each.node))) {
      if (this.#asked.has(node)) continue;
      this.#asked.add(node);
      void this.#platform.health.loop('asking for the health of published services').run(async () => {
        const report = await reports(node).finally(() => this.#asked.delete(node));
        const before = JSON.stringify(this.#reports.get(node));
        if (report !== undefined) this.#onReport(node, report);
        else if (!this.#nodes.isOnline(node) && !this.#isRestarting(node)) this.#reports.delete(node);
        if (JSON.stringify(this.#reports.get(node)) !== before) this.#push();
      });
    }
    const starting = backends.filter(({ state }) => state === 'pending').length;
    const startingMs = starting === 0 ? Infinity : Math.max(STARTING_POLL_MS, starting * POLL_MS_PER_STARTING);
    return Math.min(startingMs, Math.ceil(this.#dueAt - now) + 1);
  }

  /**
   * Stores a node's report. A restarted agent lists its replicas as starting, or not at all, until it has checked them,
   * so their earlier healthy state is kept meanwhile.
   */
  #onReport(node: string, { replicas }: NodeReport): void {
    const earlier = this.#isRestarting(node) ? (this.#reports.get(node) ?? []) : [];
    const unchecked = earlier.filter(({ name, version, state }) => {
      const now = replicas.find((each) => each.name === name);
      const isStarting = now?.state === 'starting' && now.version === version && now.isUpdating !== true;
      return state === 'healthy' && (now === undefined || isStarting);
    });
    if (unchecked.length === 0) this.#stoppedAt.delete(node);
    this.#reports.set(node, [...unchecked, ...replicas.map(withoutCounters)]);
    for (const { name, page } of replicas) if (page !== undefined) this.#pages.set(name, page);
  }

  #isRestarting(node: string): boolean {
    const now = systemClock.mono();
    if (this.#nodes.find(node)?.liveness === 'stopped' && !this.#stoppedAt.has(node)) this.#stoppedAt.set(node, now);
    const isRecent = now - (this.#stoppedAt.get(node) ?? -Infinity) < LIMITS.stoppedGraceMs;
    return isRecent && this.#ingress?.isProxy(node) === true;
  }

  #push(publications?: readonly Publication[]): void {
    if (this.#ingress === undefined) return;
    const self = this.#platform.members.self().aid;
    // The proxy must not take a port between Docker's stop and the app's start, or Docker could not have it back.
    const arriving = this.#records
      .all()
      .filter(({ key, value }) => value.movingIn && this.#records.deploymentsOf(key).formerNodes?.includes(self));
    const assignments = [
      ...this.#nodes.assignedTo(self),
      ...arriving.map(({ key, value }) => ({ name: key, ...value })),
    ];
    this.#ingress.setServices(
      publications ?? this.publications(),
      assignments.flatMap(({ name, spec }) => occupiedBy(name, spec)),
      (name) =>
        this.#records.all().flatMap(({ key, value }) => (key === name ? addressSettingsOf(name, value.spec) : [])),
    );
  }

  #isOnlyRemote(name: string): boolean {
    const { replicas } = this.#records.placementOf(name);
    return replicas.length > 0 && replicas.every(({ node }) => isRemote(this.#nodes.find(node)));
  }

  /**
   * Returns the publications of all published services. Replicas at another site are left out, because no proxy reaches
   * them.
   */
  publications(): readonly Publication[] {
    if (isRemote(this.#platform.members.self())) return [];
    // Of two services on port 80, the first gets the node's address, so a new one must not come first.
    const oldestFirst = this.#records.all().toSorted((a, b) => a.created - b.created);
    const statuses = new Map(
      Array.from(this.#reports, ([node, replicas]) => [node, Map.groupBy(replicas, ({ name }) => name)]),
    );
    return oldestFirst.flatMap(({ key: name, value: { spec } }) => {
      if (spec.publish === undefined || this.#isOnlyRemote(name)) return [];
      const placement = this.#records.placementOf(name);
      const { versions } = placement;
      const nearby = this.#nodes.replicasOf(name).filter(({ node }) => !isRemote(this.#nodes.find(node)));
      const reachable = new Set<string>();
      const judged = nearby.map(({ node, version }): Backend => {
        const status = statuses.get(node)?.get(name)?.[0];
        const isHeld = status?.isUpdating === true && status.isReachable !== true;
        const isUpdating = status !== undefined && (status.version !== version || isHeld);
        // The earlier version serves while the node loads the new images.
        const earlier = isUpdating ? undefined : versions[status?.runningVersion ?? ''];
        const running = { ...(earlier ?? versions[version] ?? spec), publish: spec.publish };
        const backend = { node, ...routeTo(running, status?.page) };
        if (this.#nodes.find(node)?.liveness === 'suspect')
          return { ...backend, state: 'pending', detail: 'not responding' };
        if (!this.#nodes.isOnline(node) && !this.#isRestarting(node))
          return { ...backend, state: 'offline', detail: 'offline' };
        if (isUpdating) return { ...backend, state: 'pending', detail: 'being updated', isUpdating };
        if (withholdsFrontend(running, status?.withheld, status?.page?.port))
          return { ...backend, state: 'failing', detail: 'a device is missing' };
        if (
          withholdsFrontend(
            running,
            status?.stopped?.map((container) => ({ container })),
            status?.page?.port,
          )
        )
          return { ...backend, state: 'failing', detail: 'its container is stopped' };
        if (earlier?.containers !== undefined || status?.isServing === true)
          return { ...backend, state: 'healthy', detail: 'healthy' };
        if (status?.isReachable === true) reachable.add(node);
        const { state = 'starting', detail } = status ?? {};
        return {
          ...backend,
          state: state === 'healthy' || state === 'failing' ? state : 'pending',
          detail: detail ?? state,
        };
      });
      // A failed check withdraws a replica only in favour of a healthy one.
      const backends = judged.some(({ state }) => state === 'healthy')
        ? judged
        : judged.map((each): Backend => (reachable.has(each.node) ? { ...each, state: 'healthy' } : each));
      const self = this.#platform.members.self();
      const specsHere = (): readonly ServiceSpec[] => this.#nodes.assignedTo(self.aid).map((each) => each.spec);
      const confinement = confinementOf(presenceOn(self, spec, placement), specsHere);
      return [{ ...publicationFor(name, spec, this.#pages.get(name)), backends, ...confinement }];
    });
  }
}
