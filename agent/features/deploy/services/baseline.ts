/** Compares how a new version of containers responds with how the earlier one did. */
import type { ProcessState } from '#agent/platform/workloads/workloads.ts';
import { mayHavePageOnHost } from './endpoints.ts';
import { SERVICE_LIMITS as LIMITS } from './public/limits.ts';
import type { ServiceSpec } from './public/spec.ts';
import { isWorking } from './serving.ts';
import { isPage, type Page, type PageFinder } from './web-page.ts';

export interface Shortfall {
  readonly detail: string;
  /** How the earlier version did. `unknown` if it was down, or the agent has restarted since. */
  readonly earlier: 'better' | 'same' | 'unknown';
}

export class Baseline {
  readonly #pages: PageFinder;
  readonly #earlier: ServiceSpec;
  #running: ProcessState | undefined;
  #page: Page | undefined;

  constructor(pages: PageFinder, earlier: ServiceSpec) {
    this.#pages = pages;
    this.#earlier = earlier;
  }

  /** Call it while the earlier version runs. */
  async measure(running: ProcessState): Promise<void> {
    this.#running = running;
    this.#page = await this.#pages.find(this.#earlier, await this.#pages.targetsOf(this.#earlier));
  }

  async compare(spec: ServiceSpec, { notListening = [] }: ProcessState): Promise<readonly Shortfall[]> {
    const ofPorts = notListening.map(({ name, why }) => ({ detail: why, earlier: this.#listeningOf(name) }));
    const before = this.#page;
    if (before !== undefined && before.status >= 500) return ofPorts;
    const targets = await this.#pages.targetsOf(spec);
    const same = targets.filter((each) => each.innerPort === before?.innerPort && each.container === before.container);
    // The longer time keeps a page that was just fast enough from failing its update.
    const page = await this.#pages.find(spec, same.length > 0 ? same : targets, before && LIMITS.healthCommandMsMax);
    if (page !== undefined && page.status < 500 && (same.length > 0 || isPage(page))) return ofPorts;
    const detail = page === undefined ? 'GET / got no response' : `GET / returned ${String(page.status)}`;
    const wasOnHost = before !== undefined && before.container === undefined && isPage(before);
    if (same.length > 0 || (wasOnHost && mayHavePageOnHost(spec))) return [...ofPorts, { detail, earlier: 'better' }];
    return page?.status === 503 ? [...ofPorts, { detail, earlier: 'unknown' }] : ofPorts;
  }

  #listeningOf(container: string): Shortfall['earlier'] {
    const { ports = [] } = this.#earlier.containers?.[container] ?? {};
    const wasClosed = this.#running?.notListening?.some(({ name }) => name === container) === true;
    if (ports.length === 0 || wasClosed) return 'same';
    return this.#running !== undefined && isWorking(this.#running, container) ? 'better' : 'unknown';
  }
}
