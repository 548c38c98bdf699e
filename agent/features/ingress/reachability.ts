/** Finds names whose backends count as healthy but refuse this proxy, as one that listens only on loopback or behind a firewall does. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { messageOf } from '#core/node/command-line/report.ts';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';
import type { Network, Pool } from './pool.ts';
import { limitConnect } from './port-proxy.ts';

interface Result {
  /** What was probed. A success stands until that changes or a client's request fails. */
  readonly subject: string;
  readonly failure: string | undefined;
  /** It failed twice in a row. */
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
    this.#results = new Map(await Promise.all(pools.map(async (pool) => [pool.publication.name, await this.#check(pool)] as const)));
  }

  async #check({ publication: { name, service, ports, backends }, failureCount }: Pool): Promise<Result> {
    const targets = backends.flatMap(({ node, state, http }) => {
      const port = http ?? ports.find(({ protocol }) => protocol === 'tcp')?.target;
      return state === 'healthy' && port !== undefined ? [{ node, port }] : [];
    });
    const [subject, before] = [JSON.stringify([targets, failureCount]), this.#results.get(name)];
    // Nothing else watches the port of a name from `name add`.
    if (service !== null && before?.subject === subject && before.failure === undefined) return before;
    const failures = await Promise.all(targets.map(({ node, port }) => this.#probe(node, port)));
    const failure = failures.length === 0 || failures.includes(undefined) ? undefined : failures.join('; ');
    return { subject, failure, isConfirmed: before?.failure !== undefined };
  }

  async #probe(node: string, port: number): Promise<string | undefined> {
    const host = this.#network.hostOf(node);
    if (!host) return `${this.#network.nameOf(node)}: its address is unknown`;
    const socket = connect({ host, port });
    limitConnect(socket, LIMITS.connectMs);
    try {
      await once(socket, 'connect');
      return undefined;
    } catch (error) {
      return `${this.#network.nameOf(node)}: ${messageOf(error)}`;
    } finally {
      socket.destroy();
    }
  }
}
