/** Finds the port of an app that serves its web page, by probing its containers. */
import { HTTP_PORT, HTTPS_PORT } from '#agent/features/deploy/ingress/public/publication.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { ProcessState, Workloads } from '#agent/platform/workloads/workloads.ts';
import { httpPortsOf, mayHavePageOnHost, NOT_HTTP } from '../cluster/endpoints.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { type HttpTarget, targetAt } from '../cluster/serving.ts';

/** The HTTP status codes with which forward proxies, WebSocket servers and the like respond to `GET /`. */
const NO_PAGE = [400, 405, 407, 426, 501];

export interface Page extends HttpTarget {
  readonly status: number;
  readonly isTls: boolean;
  readonly rejectsForwardedFor: boolean;
}

/**
 * Whether a response looks like the app's web page. A 404 does not count in the host's network, where no order of ports
 * identifies the main port.
 */
export const isPage = ({ status, container }: Page): boolean =>
  !NO_PAGE.includes(status) && (status !== 404 || container !== undefined);

export class PageFinder {
  /** The last page that `refresh` has found. */
  page: Page | undefined;
  /** True if the last search got a response that is no server error. Otherwise `page` may be from an earlier search. */
  isResponding = false;
  readonly #workloads: Workloads;
  readonly #service: string;
  #search = { signs: '', since: 0, nextAt: 0 };

  constructor(workloads: Workloads, service: string) {
    this.#workloads = workloads;
    this.#service = service;
  }

  /** Searches for the page when the containers change, and at growing intervals while a better port may still open. */
  async refresh(spec: ServiceSpec, { version, pid, containers, figures, notListening }: ProcessState): Promise<void> {
    if (spec.publish === undefined || containers === undefined) return;
    const now = systemClock.mono();
    // A container without a process has no address, and a request to it takes three seconds to fail.
    const down = containers.flatMap(({ name }) => (figures?.[name]?.uptimeMs === undefined ? name : []));
    const signs = JSON.stringify([spec.publish, version, pid, containers, down, notListening]);
    if (signs !== this.#search.signs) this.#search = { signs, since: now, nextAt: now };
    if (now < this.#search.nextAt) return;
    const targets = await this.targetsOf(spec);
    const isUp = ({ container }: HttpTarget): boolean => container === undefined || !down.includes(container);
    const found = await this.find(spec, targets.filter(isUp));
    this.page = found ?? (targets.some(({ port }) => port === this.page?.port) ? this.page : undefined);
    this.isResponding = found !== undefined && found.status < 500;
    const isFinal = found !== undefined && isPage(found) && found.port === httpPortsOf(spec)[0];
    this.#search.nextAt = isFinal ? Infinity : now + (now - this.#search.since) / 2 + LIMITS.restartMs;
  }

  /** Returns the ports that may serve the page, in order of preference. */
  async targetsOf(spec: ServiceSpec): Promise<readonly HttpTarget[]> {
    // A failure is no fault of the app, and the next search tries again.
    const open = mayHavePageOnHost(spec)
      ? await this.#workloads.containers.hostPorts(this.#service).catch(() => [])
      : [];
    const web = open.filter((port) => port === HTTP_PORT || port === HTTPS_PORT);
    const ofHost = web.length > 0 ? web : open.filter((port) => !NOT_HTTP.has(port));
    return [...httpPortsOf(spec), ...ofHost].slice(0, LIMITS.pagePortsMax).map((port) => targetAt(spec, port));
  }

  /** Returns the response of the first target that has a page, or else of the first target that speaks HTTP. */
  async find(
    spec: ServiceSpec,
    targets: readonly HttpTarget[],
    timeoutMs: number = LIMITS.responseMsMax,
  ): Promise<Page | undefined> {
    let fallback: Page | undefined;
    for (const target of targets) {
      const page = await this.#request(spec, target, timeoutMs).catch(() => undefined);
      if (page !== undefined && isPage(page)) return page;
      fallback ??= page;
    }
    return fallback;
  }

  /** Requests `/` at the container's own address, which stays reachable while clients' connections wait. */
  async #request({ publish }: ServiceSpec, target: HttpTarget, timeoutMs: number): Promise<Page | undefined> {
    const { containers, services } = this.#workloads;
    const { container, innerPort: port } = target;
    const host = container === undefined ? '127.0.0.1' : await containers.addressOf(this.#service, container);
    if (host === undefined) return undefined;
    const get = async (isTls: boolean, isForwarded = publish?.forwarded_for !== false): Promise<number | undefined> => {
      const http = { path: '/', host: `${publish?.name ?? this.#service}.local`, isTls, isForwarded };
      return (await services.probe({ host, port, http, timeoutMs })).status;
    };
    const plain = await get(false);
    // A TLS server drops plain HTTP, refuses it as nginx does, or redirects it as Syncthing does.
    const secure = plain === undefined || plain === 400 || plain === 307 ? await get(true) : undefined;
    const isTls = secure !== undefined;
    const forwarded = secure ?? plain;
    const status = forwarded === 400 ? await get(isTls, false) : forwarded;
    return status === undefined ? undefined : { ...target, status, isTls, rejectsForwardedFor: status !== forwarded };
  }
}
