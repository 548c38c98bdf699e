/** Finds names whose backends count as healthy but refuse this proxy, as one that listens only on loopback or behind a firewall does. */
import { describeFailure, probePort } from '#mesh/transport/probe.ts';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';
import { type Network, OWN_HOST, type Pool } from './pool.ts';
import { HTTP_PORT } from './public/publication.ts';

interface Result {
  /** What was probed. A success stands until that changes or a client's request fails. */
  readonly subject: string;
  readonly failure: string | undefined;
  /** True if the probe has failed twice in a row. */
  readonly isConfirmed: boolean;
}

export class Reachability {
  readonly #network: Network;
  #results = new Map<string, Result>();

  constructor(network: Network) {
    this.#network = network;
  }

  failureOf(name: string): string | undefined {
    const result = this.#results.get(name);
    return result?.isConfirmed === true ? result.failure : undefined;
  }

  async check(pools: readonly Pool[]): Promise<void> {
    this.#results = new Map(
      await Promise.all(pools.map(async (pool) => [pool.publication.name, await this.#check(pool)] as const)),
    );
  }

  async #check({ publication: { name, service, ports, backends }, failureCount }: Pool): Promise<Result> {
    const targets = backends.flatMap(({ node, state, http, isLoopbackOnly = false }) => {
      const isRelayed = isLoopbackOnly && this.#network.hostOf(node) !== OWN_HOST;
      const port = isRelayed ? HTTP_PORT : (http ?? ports.find(({ protocol }) => protocol === 'tcp')?.target);
      return state === 'healthy' && port !== undefined ? [{ node, port }] : [];
    });
    const subject = JSON.stringify([targets, failureCount]);
    const before = this.#results.get(name);
    // Nothing else watches the port of a name from `name add`.
    if (service !== null && before?.subject === subject && before.failure === undefined) return before;
    const failures = await Promise.all(targets.map(({ node, port }) => this.#probe(node, port)));
    const failure = failures.length === 0 || failures.includes(undefined) ? undefined : failures.join('; ');
    return { subject, failure, isConfirmed: before?.failure !== undefined };
  }

  async #probe(node: string, port: number): Promise<string | undefined> {
    const host = this.#network.hostOf(node);
    const why = host
      ? describeFailure(await probePort({ host, port }, { connectMs: LIMITS.connectMs }))
      : 'its address is unknown';
    return why === null ? undefined : `${this.#network.nameOf(node)}, port ${String(port)}: ${why}`;
  }
}
