/** Compares how a new version of an app responds with how the earlier version responded. */
import type { ProcessState } from '#agent/platform/workloads/workloads.ts';
import { mayHavePageOnHost } from '../cluster/endpoints.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { frontendsWork, isWorking } from '../cluster/serving.ts';
import { isPage, type Page, type PageFinder } from './web-page.ts';

export interface Shortfall {
  readonly detail: string;
  /** How the earlier version did in this respect. `unknown` if it was down, or the agent has restarted since. */
  readonly earlier: 'better' | 'same' | 'unknown';
}

const UNREADY = ['waiting', 'starting', 'unhealthy'];

export class Baseline {
  readonly #pages: PageFinder;
  readonly #earlier: ServiceSpec;
  #running: ProcessState | undefined;
  #page: Page | undefined;
  /** The containers that did not pass their checks while the app served without them. */
  #impaired: readonly string[] = [];

  constructor(pages: PageFinder, earlier: ServiceSpec) {
    this.#pages = pages;
    this.#earlier = earlier;
  }

  /**
   * Records how the app responds before an update. `isEarlier` is false if the running version is later than the
   * version that could return.
   */
  async measure(running: ProcessState, isEarlier: boolean): Promise<void> {
    const containers = frontendsWork(this.#earlier, running, this.#pages.page?.port) ? (running.containers ?? []) : [];
    this.#impaired = containers.flatMap(({ name, state }) => (UNREADY.includes(state) ? name : []));
    if (!isEarlier) return;
    this.#running = running;
    this.#page = await this.#pages.find(this.#earlier, await this.#pages.targetsOf(this.#earlier));
  }

  /**
   * Returns the state without the unhealthy containers that were already impaired before the update. Undefined if there
   * are none.
   */
  withoutImpaired(running: ProcessState): ProcessState | undefined {
    const { containers: all = [] } = running;
    const containers = all.filter(({ name, state }) => state !== 'unhealthy' || !this.#impaired.includes(name));
    if (containers.length === all.length || running.hasBrokenDns === true) return undefined;
    const isWithheld = (name: string): boolean => running.withheld?.some((each) => each.container === name) === true;
    const unready = containers.find(({ name, state }) => UNREADY.includes(state) && !isWithheld(name));
    return { ...running, containers, unready: unready && `container ${unready.name} is ${unready.state}` };
  }

  async compare(spec: ServiceSpec, { notListening = [] }: ProcessState): Promise<readonly Shortfall[]> {
    const ofPorts = notListening.map(({ name, why }) => ({ detail: why, earlier: this.#listeningOf(name) }));
    const before = this.#page;
    if (before !== undefined && before.status >= 500) return ofPorts;
    const targets = await this.#pages.targetsOf(spec);
    const same = targets.filter((each) => each.innerPort === before?.innerPort && each.container === before.container);
    // The longer timeout keeps a page that was only just fast enough from failing its update.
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
