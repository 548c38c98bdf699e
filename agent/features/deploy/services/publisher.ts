/** Tells the ingress feature which services are published, and how their replicas are. It starts that feature only if one is. */
import type { Ingress } from '#agent/features/deploy/ingress/contract.ts';
import {
  type Backend,
  certificateSecret,
  isSamePort,
  linksOf,
  type OccupiedPort,
  type Publication,
  publicationOf,
} from '#agent/lib/ingress/publication.ts';
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import { ControlLoop } from '#agent/platform/control/control-loop.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { publishedPorts } from '#agent/platform/workloads/container-spec.ts';
import { Fault } from '#core/errors/fault.ts';
import type { NodeReport, ServiceSpec } from './contract.ts';
import { errors } from '#agent/lib/services/errors.ts';
import { SERVICE_LIMITS as LIMITS } from '#agent/lib/services/limits.ts';
import type { Nodes } from './nodes.ts';
import type { Records } from './records.ts';
import { portsOf } from '#agent/lib/services/versions.ts';

const STARTING_POLL_MS = 500;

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
    if (!wanted.hasHttp && wanted.ports.length === 0 && portsOf(spec).length === 0)
      throw new Fault(errors['RN-SERVICE-002'], `${name} has no port to publish`, {
        next: 'Add --port with the port that it listens on.',
      });
    for (const other of this.#records.all()) {
      const port = wanted.ports.find(
        (each) =>
          other.key !== name && occupiedBy(other.key, other.value.spec).some((theirs) => isSamePort(theirs, each)),
      )?.port;
      if (port !== undefined)
        throw new Fault(errors['RN-SERVICE-002'], `port ${String(port)} is taken by service ${other.key}`, {
          next: 'Choose another.',
        });
    }
    await (await this.#load()).check(wanted);
  }

  async drain(name: string): Promise<void> {
    if (this.#records.all().some(({ key, value }) => key === name && value.spec.publish !== undefined))
      await this.#ingress?.drain(name);
  }

  linksOf(name: string, spec: ServiceSpec): string[] {
    if (spec.publish === undefined) return [];
    const publication = publicationFor(name, spec);
    return linksOf(publication, this.#secrets.readers(certificateSecret(publication.name)).length > 0);
  }

  /** The host names that a container must resolve to its node's proxy. */
  hosts(): readonly string[] {
    return this.#publications().flatMap(({ name }) => [`${name}.local`, `${name}.internal`]);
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
    const { assignments } = this.#records.assignedTo(this.#platform.members.self().aid);
    this.#ingress.setServices(
      this.#publications(),
      assignments.flatMap(({ name, spec }) => occupiedBy(name, spec)),
    );
  }

  #publications(): readonly Publication[] {
    return this.#records.all().flatMap(({ key: name, value: { spec } }) => {
      if (spec.publish === undefined) return [];
      const { replicas, versions } = this.#records.placementOf(name);
      const backends = replicas.map(({ node, version }): Backend => {
        const http = httpPortOf({ ...(versions[version] ?? spec), publish: spec.publish }) ?? httpPortOf(spec);
        if (this.#nodes.find(node)?.liveness === 'suspect')
          return { node, http, state: 'pending', detail: 'not responding' };
        if (!this.#nodes.isOnline(node)) return { node, http, state: 'offline', detail: 'offline' };
        const { state = 'starting', detail } =
          this.#reports.get(node)?.replicas.find((each) => each.name === name && each.version === version) ?? {};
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

function occupiedBy(service: string, spec: ServiceSpec): readonly OccupiedPort[] {
  return portsOf(spec).map((port) => ({
    service,
    port: Number.parseInt(port, 10),
    protocol: port.endsWith('/udp') ? 'udp' : 'tcp',
  }));
}

function publicationFor(name: string, spec: ServiceSpec, backends?: readonly Backend[]): Publication {
  return publicationOf(name, spec.publish ?? {}, httpPortOf(spec) !== undefined, backends);
}

/** A container's port on a loopback address is meant to stay private. */
function httpPortOf({ publish, port, containers }: ServiceSpec): number | undefined {
  if (publish?.http !== undefined) return publish.http === false ? undefined : publish.http;
  return (
    port ??
    publishedPorts(containers).find(
      ({ protocol, address = '' }) => protocol === 'tcp' && !/^(?:127\.|::1$)/.test(address),
    )?.port
  );
}
