/** Compares how a new version of containers responds with how the earlier one did. */
import type { ProbeResult, ProcessState, Workloads } from '#agent/platform/workloads/workloads.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { SERVICE_LIMITS as LIMITS } from './public/limits.ts';
import type { ServiceSpec } from './public/spec.ts';
import { httpTargetOf, isWorking } from './serving.ts';

export interface Shortfall {
  readonly detail: string;
  /** How the earlier version did. `unknown` if it was down, or the agent has restarted since. */
  readonly earlier: 'better' | 'same' | 'unknown';
}

const isServed = (status: number | undefined): boolean => status !== undefined && status < 500;

export class Baseline {
  readonly #workloads: Workloads;
  readonly #service: string;
  readonly #earlier: ServiceSpec;
  #running: ProcessState | undefined;
  #page: ProbeResult | undefined;

  constructor(workloads: Workloads, service: string, earlier: ServiceSpec) {
    this.#workloads = workloads;
    this.#service = service;
    this.#earlier = earlier;
  }

  /** Call it while the earlier version runs. */
  async measure(running: ProcessState): Promise<void> {
    this.#running = running;
    this.#page = await this.#requestPage(this.#earlier, LIMITS.responseMsMax);
  }

  async compare(spec: ServiceSpec, { notListening = [] }: ProcessState): Promise<readonly Shortfall[]> {
    const ofPorts = notListening.map(({ name, why }) => ({ detail: why, earlier: this.#listeningOf(name) }));
    const wasServed = isServed(this.#page?.status);
    if (this.#page?.status !== undefined && !wasServed) return ofPorts;
    // The longer time keeps a page that was just fast enough from failing its update.
    const page = await this.#requestPage(spec, wasServed ? LIMITS.healthCommandMsMax : LIMITS.responseMsMax);
    if (page === undefined || isServed(page.status)) return ofPorts;
    const detail = page.failure === null ? `GET / returned ${String(page.status)}` : `GET / failed (${page.failure})`;
    const isSamePort = httpTargetOf(spec)?.port === httpTargetOf(this.#earlier)?.port;
    if (wasServed && isSamePort) return [...ofPorts, { detail, earlier: 'better' }];
    return page.status === 503 ? [...ofPorts, { detail, earlier: 'unknown' }] : ofPorts;
  }

  #listeningOf(container: string): Shortfall['earlier'] {
    const { ports = [] } = this.#earlier.containers?.[container] ?? {};
    const wasClosed = this.#running?.notListening?.some(({ name }) => name === container) === true;
    if (ports.length === 0 || wasClosed) return 'same';
    return this.#running !== undefined && isWorking(this.#running, container) ? 'better' : 'unknown';
  }

  /** At the container's own address, which the hold on clients leaves open. */
  async #requestPage(spec: ServiceSpec, timeoutMs: number): Promise<ProbeResult | undefined> {
    const target = httpTargetOf(spec);
    if (target === undefined) return undefined;
    const { containers, services } = this.#workloads;
    const http = { path: '/', host: `${spec.publish?.name ?? this.#service}.local` };
    try {
      const host = await containers.addressOf(this.#service, target.name);
      return host === undefined ? undefined : await services.probe({ host, port: target.port, http, timeoutMs });
    } catch (error) {
      return { failure: messageOf(error) };
    }
  }
}
