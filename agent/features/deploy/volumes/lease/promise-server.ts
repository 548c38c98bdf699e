/**
 * Serves a standby's promises to the holder's fence, which requests them over UDP while its agent waits for the disk.
 * Requests and responses are single-use tokens, derived from a seed that the holder got over the encrypted link.
 */
import { createHmac, randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import type { Platform } from '#agent/platform/feature.ts';
import { TOKEN_CHARACTERS, TOKEN_PAIRS, type TokenPair } from '#agent/platform/workloads/fence-calls.ts';

export interface Ticket {
  readonly port: number;
  readonly seed: string;
}

interface Issued {
  readonly terms: string;
  readonly seed: string;
  /** The unused responses, by request. */
  readonly tokens: Map<string, string>;
  /**
   * The unused tokens of the previous ticket, because a stalled agent may not have given the new ticket to its fence
   * yet.
   */
  readonly earlierTokens: Map<string, string> | undefined;
  readonly promise: () => boolean;
}

export function tokensOf(seed: string): readonly TokenPair[] {
  return Array.from({ length: TOKEN_PAIRS }, (_, index) => {
    const digest = createHmac('sha256', seed).update(String(index)).digest('hex');
    return [digest.slice(0, TOKEN_CHARACTERS), digest.slice(TOKEN_CHARACTERS)];
  });
}

export class PromiseServer {
  readonly #platform: Platform;
  readonly #issued = new Map<string, Issued>();
  #hasSocket = false;
  /** The UDP port. Undefined until the socket is bound. */
  #port: number | undefined;

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  /**
   * Returns the ticket with which a holder's fence requests promises, or undefined until the socket is bound. `promise`
   * decides each request. The ticket stays the same until it is used or the terms change.
   */
  issue(service: string, terms: string, promise: () => boolean): Ticket | undefined {
    if (!this.#hasSocket) this.#listen();
    if (this.#port === undefined) return undefined;
    let issued = this.#issued.get(service);
    if (issued?.terms !== terms || issued.tokens.size < TOKEN_PAIRS) {
      const seed = randomBytes(16).toString('hex');
      const earlierTokens = issued?.terms === terms ? issued.tokens : undefined;
      issued = { terms, seed, tokens: new Map(tokensOf(seed)), earlierTokens, promise };
      this.#issued.set(service, issued);
    }
    return { port: this.#port, seed: issued.seed };
  }

  #listen(): void {
    this.#hasSocket = true;
    const { node, signal, log } = this.#platform;
    const socket = createSocket({ type: 'udp4', signal }).unref();
    socket.on('error', ({ message }) => log('warning', `leases of volumes cannot be renewed over UDP: ${message}`));
    socket.on('message', (request, { address, port }) => {
      const response = this.#respond(request.toString('latin1'));
      if (response !== undefined && port !== 0) socket.send(response, port, address);
    });
    socket.bind(node.port, () => {
      this.#port = socket.address().port;
    });
  }

  #respond(request: string): string | undefined {
    for (const { tokens, earlierTokens, promise } of this.#issued.values()) {
      const unused = earlierTokens?.has(request) === true ? earlierTokens : tokens;
      const response = unused.get(request);
      if (unused.delete(request)) return promise() ? response : undefined;
    }
    return undefined;
  }
}
