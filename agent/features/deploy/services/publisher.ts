/** Tells the ingress feature which services are published, and how their replicas are. It starts that feature only if one is. */
import type { Ingress } from '#agent/features/deploy/ingress/contract.ts';
import {
  type Backend,
  certificateSecret,
  HTTP_PORT,
  HTTPS_PORT,
  isSamePort,
  isWebPort,
  linksOf,
  type Publication,
} from '#agent/features/deploy/ingress/public/publication.ts';
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import { ControlLoop } from '#agent/platform/control/control-loop.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { describePrincipal, type Principal } from '#agent/platform/contract/principal.ts';
import { isProtected, onlyAdmins, USE_ADMIN_KEY } from '#agent/platform/definitions/protected-services.ts';
import { Fault } from '#core/errors/fault.ts';
import type { NodeReport } from './contract.ts';
import type { ServiceSpec } from './public/spec.ts';
import { errors } from './public/errors.ts';
import { SERVICE_LIMITS as LIMITS } from './public/limits.ts';
import { describePort, describeWebPorts, endpointsOf, httpPortOf, occupiedBy, publicationFor } from './endpoints.ts';
import type { Nodes } from './nodes.ts';
import type { Records } from './records.ts';
import { isPrivileged, portsOf } from './public/versions.ts';

const STARTING_POLL_MS = 500;
const WEB_PORTS = [HTTP_PORT, HTTPS_PORT].map((port) => describePort({ port, protocol: 'tcp' }));

export class Publisher {
  readonly #platform: Platform;
  readonly #records: Records;
  readonly #nodes: Nodes;
  readonly #secrets: Secrets;
  readonly #reports = new Map<string, NodeReport>();
  readonly #asked = new Set<string>();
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

  /** Call it before a replica starts: the proxy may have to close that replica's port. */
  sync(): void {
    this.#push();
    this.#loop.wake();
  }

  async check(name: string, spec: ServiceSpec): Promise<void> {
    if (spec.publish === undefined) return;
    const wanted = publicationFor(name, spec);
    const usesHostNetwork = Object.values(spec.containers ?? {}).some(({ network }) => network === 'host');
    if (!usesHostNetwork && !wanted.hasHttp && wanted.ports.length === 0 && portsOf(spec).length === 0)
      throw new Fault(errors['RN-SERVICE-002'], `${name} has no port to publish`, {
        next: 'Add --port with the port that it listens on.',
      });
    for (const other of this.#records.all()) {
      const port = wanted.ports.find(
        (each) =>
          other.key !== name &&
          !isWebPort(each) &&
          occupiedBy(other.key, other.value.spec).some((theirs) => isSamePort(theirs, each)),
      )?.port;
      if (port !== undefined)
        throw new Fault(errors['RN-SERVICE-002'], `port ${String(port)} is taken by service ${other.key}`, {
          next: 'Choose another.',
        });
    }
    await (await this.#load()).check(wanted);
  }

  /** Only an admin may newly take the proxy's ports, or anything by which a protected service is reached. */
  checkRights(name: string, spec: ServiceSpec, by: Principal): void {
    if (this.#platform.authority.actsAsAdmin(by)) return;
    const before = this.#lastSpecOf(name);
    const had = before === undefined ? [] : endpointsOf(name, before);
    const wanted = endpointsOf(name, spec).filter((each) => !had.includes(each));
    const refusal = (text: string): Fault =>
      new Fault('RN-MESH-131', `${text}; ${describePrincipal(by)} is none`, { next: USE_ADMIN_KEY });
    // A service that already has the real port counts too, because a change could spread it to every node.
    const webPort = [...wanted, ...occupiedBy(name, spec).map(describePort)].find((each) => WEB_PORTS.includes(each));
    const waitsForApproval = this.#isProtected(name) || isPrivileged(spec);
    if (webPort !== undefined && !waitsForApproval)
      throw refusal(`all names share ${webPort}, so only an admin may use it`);
    const published = publicationFor(name, spec).name;
    if (wanted.includes(`${published}.local`) && this.#secrets.readers(certificateSecret(published)).length > 0)
      throw refusal(`${published}.local has a certificate, so only an admin may use that name`);
    const known = [...this.#records.all(), ...this.#records.histories.local.list('').entries].map(({ key }) => key);
    for (const other of new Set(known)) {
      const theirs = other !== name && this.#isProtected(other) ? this.#lastSpecOf(other) : undefined;
      const taken = theirs && endpointsOf(other, theirs).find((each) => wanted.includes(each));
      if (taken !== undefined) throw onlyAdmins(other, `use its ${taken}`, by);
    }
  }

  /** For the plan. */
  effectsOf(name: string, spec: ServiceSpec): string[] {
    return describeWebPorts(
      name,
      spec,
      this.#publications().filter(({ service }) => service !== name),
    );
  }

  async drain(name: string): Promise<void> {
    if (this.#records.all().some(({ key, value }) => key === name && value.spec.publish !== undefined))
      await this.#ingress?.drain(name);
  }

  linksOf(name: string, spec: ServiceSpec): string[] {
    if (spec.publish === undefined) return [];
    const publication = publicationFor(name, spec);
    return (
      this.#ingress?.linksOf(publication) ??
      linksOf(publication, this.#secrets.readers(certificateSecret(publication.name)).length > 0)
    );
  }

  /** The published host names, for the containers of this node, which may start before the ingress feature does. */
  hosts(): ReturnType<Ingress['hosts']> {
    if (this.#ingress !== undefined) return this.#ingress.hosts();
    return this.#publications().flatMap(({ name, service }) =>
      [`${name}.local`, `${name}.internal`].map((host) => ({ host, service, address: undefined })),
    );
  }

  /** Also of a stopped service. */
  #lastSpecOf(name: string): ServiceSpec | undefined {
    const current = this.#records.definitions.local.get(name)?.value.spec;
    return current ?? this.#records.historyOf(name).findLast(({ spec }) => spec !== null)?.spec ?? undefined;
  }

  /** An older agent marks no service as protected. */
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

  /** Does not wait for the reports, so that a silent node delays no other. */
  async #poll(): Promise<number> {
    const publications = this.#publications();
    if (publications.length === 0 && this.#platform.store.raw.local.list('ingress/', { limit: 1 }).entries.length === 0)
      return LIMITS.checkMs;
    if (this.#ingress === undefined) await this.#load();
    const backends = publications.flatMap((each) => each.backends);
    const reports = this.#nodes.reports();
    for (const node of new Set(backends.map((each) => each.node))) {
      if (this.#asked.has(node)) continue;
      this.#asked.add(node);
      void this.#platform.health.loop('asking for the health of published services').run(async () => {
        const report = await reports(node).finally(() => this.#asked.delete(node));
        if (report !== undefined) this.#reports.set(node, report);
        else if (!this.#nodes.isOnline(node)) this.#reports.delete(node);
        this.#push();
      });
    }
    return backends.some(({ state }) => state === 'pending') ? STARTING_POLL_MS : LIMITS.scheduleMs;
  }

  #push(): void {
    if (this.#ingress === undefined) return;
    const assignments = this.#nodes.assignedTo(this.#platform.members.self().aid);
    this.#ingress.setServices(
      this.#publications(),
      assignments.flatMap(({ name, spec }) => occupiedBy(name, spec)),
    );
  }

  #publications(): readonly Publication[] {
    // Of two services on port 80, the first gets the node's address, so a new one must not come first.
    const oldestFirst = this.#records.all().toSorted((a, b) => a.created - b.created);
    return oldestFirst.flatMap(({ key: name, value: { spec } }) => {
      if (spec.publish === undefined) return [];
      const { versions } = this.#records.placementOf(name);
      const backends = this.#nodes.replicasOf(name).map(({ node, version }): Backend => {
        const http = httpPortOf({ ...(versions[version] ?? spec), publish: spec.publish }) ?? httpPortOf(spec);
        if (this.#nodes.find(node)?.liveness === 'suspect')
          return { node, http, state: 'pending', detail: 'not responding' };
        if (!this.#nodes.isOnline(node)) return { node, http, state: 'offline', detail: 'offline' };
        const status = this.#reports.get(node)?.replicas.find((each) => each.name === name);
        const isUpdating = status !== undefined && (status.version !== version || status.isUpdating === true);
        // The earlier version serves while the node loads the new images.
        const earlier = versions[status?.runningVersion ?? ''];
        if (!isUpdating && earlier?.containers !== undefined)
          return { node, http: httpPortOf({ ...earlier, publish: spec.publish }), state: 'healthy', detail: 'healthy' };
        if (isUpdating) return { node, http, state: 'pending', detail: 'being updated', isUpdating };
        if (status?.isServing === true) return { node, http, state: 'healthy', detail: 'healthy' };
        const { state = 'starting', detail } = status ?? {};
        return {
          node,
          http,
          state: state === 'healthy' || state === 'failing' ? state : 'pending',
          detail: detail ?? state,
        };
      });
      return [publicationFor(name, spec, backends)];
    });
  }
}
