/** Connections to servers outside the mesh. They follow curl: racing addresses, the system's certificate authorities and the proxy variables. */
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { connect, isIP, type Socket } from 'node:net';
import { duplexPair } from 'node:stream';
import type { SecureContext } from 'node:tls';
import { proxyFor } from './proxy-variables.ts';

/** RFC 8305's delay before the next address is tried as well. */
const ATTEMPT_DELAY_MS = 250;
const ATTEMPTS_MAX = 16;

export interface OutgoingRequest {
  readonly method: string;
  readonly headers?: OutgoingHttpHeaders | undefined;
  readonly body?: string | undefined;
  /** Aborts the request, and also the reading of its response. */
  readonly signal: AbortSignal;
  /** Whether to bypass any proxy, for a request that must stay on the local network. */
  readonly isDirect?: boolean;
  /** The proxy to use instead of the one in the environment variable `https_proxy`. */
  readonly httpsProxy?: string | undefined;
  /** The request fails if connecting, or a later silence of the server, takes this long. */
  readonly idleMs?: number;
  /** The only certificate authorities to trust, as PEM. */
  readonly ca?: string | undefined;
}

/** Returns a URL's host name, without the brackets of an IPv6 address. */
export const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, '');

export const isLoopback = (host: string): boolean =>
  host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'));

/**
 * Sends one HTTP request on its own connection. Redirects are returned, not followed. It avoids `fetch`, whose
 * implementation would stay in the agent's memory once loaded.
 */
export async function sendOutgoing(
  url: URL,
  { method, headers, body, signal, isDirect = false, httpsProxy, idleMs, ca }: OutgoingRequest,
): Promise<IncomingMessage> {
  const host = hostOf(url);
  const isTls = url.protocol === 'https:';
  const { request, Agent } = isTls ? await import('node:https') : await import('node:http');
  const tls = isTls ? { secureContext: await trustIn(ca) } : {};
  const variables = httpsProxy === undefined ? process.env : { ...process.env, https_proxy: httpsProxy };
  const proxy = isDirect || isLoopback(host) ? undefined : proxyFor(host, isTls, variables);
  const silent = new AbortController();
  const timer = idleMs === undefined ? undefined : setTimeout(() => silent.abort(), idleMs);
  const either = idleMs === undefined ? signal : AbortSignal.any([signal, silent.signal]);
  try {
    // Node's agent connects to the proxy, and gives each of its addresses a time limit.
    const route =
      proxy === undefined
        ? await directRoute(host, Number(url.port || (isTls ? 443 : 80)), tls.secureContext, either)
        : {
            agent: new Agent({
              proxyEnv: { http_proxy: proxy, https_proxy: proxy },
              autoSelectFamilyAttemptTimeout: 3000,
              ...tls,
            }),
          };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      // Some hosts refuse a request without a user agent. A caller's own header replaces this one, in any letter case.
      request(url, { method, headers: { 'User-Agent': 'roboNet', ...headers }, signal: either, ...route }, resolve)
        .on('error', (error) => reject(causeOf(error)))
        .end(body);
    });
    return idleMs === undefined
      ? response
      : response.setTimeout(idleMs, () => response.destroy(new Error('no response')));
  } catch (error) {
    throw silent.signal.aborted ? new Error('no response') : error;
  } finally {
    clearTimeout(timer);
  }
}

async function directRoute(
  host: string,
  port: number,
  secureContext: SecureContext | undefined,
  signal: AbortSignal,
): Promise<{ defaultPort: number; createConnection(): Socket }> {
  const tls = secureContext && (await import('node:tls'));
  const socket = await connectOutgoing(host, port, signal);
  if (tls === undefined) return { defaultPort: 80, createConnection: () => socket };
  // Node's HTTP client drops a socket whose kernel buffer holds unread bytes, such as a quick server's handshake. TLS
  // therefore runs over a stream, which has no such buffer.
  const [tlsSide, socketSide] = duplexPair();
  const secured = tls.connect({ socket: tlsSide, host, secureContext, ...(isIP(host) === 0 && { servername: host }) });
  socket.pipe(socketSide).pipe(socket);
  for (const stream of [socket, socketSide]) stream.on('error', (error: Error) => secured.destroy(error));
  secured.once('close', () => socket.destroy());
  return { defaultPort: 443, createConnection: () => secured };
}

/** A TCP connection to the first address of `host` that answers. `signal` also ends the connection. */
export async function connectOutgoing(host: string, port: number, signal: AbortSignal): Promise<Socket> {
  signal.throwIfAborted();
  const settled = new AbortController();
  const aborted = once(signal, 'abort', { signal: settled.signal }).then(() => Promise.reject(signal.reason as Error));
  const found = await Promise.race([lookup(host, { all: true }), aborted]).finally(() => settled.abort());
  const [first = [], second = []] = [true, false].map((isPreferred) =>
    found.filter(({ family }) => (family === found[0]?.family) === isPreferred),
  );
  const alternating = Array.from({ length: ATTEMPTS_MAX / 2 }, (_, index) => [first[index], second[index]]).flat();
  return connectFirst(
    alternating.flatMap((entry) => entry?.address ?? []),
    (address) => connect({ host: address, port, signal }),
  );
}

/**
 * Tries the addresses at staggered times and returns the first socket that connects. Unlike Node's own address
 * selection, it keeps a slow attempt running when it starts the next.
 */
export function connectFirst(addresses: readonly string[], open: (address: string) => Socket): Promise<Socket> {
  const sockets: Socket[] = [];
  const errors: NodeJS.ErrnoException[] = [];
  let timer: NodeJS.Timeout | undefined;
  let isConnected = false;
  return new Promise((resolve, reject) => {
    const tryNext = (): void => {
      clearTimeout(timer);
      const address = addresses[sockets.length];
      if (address === undefined || isConnected) return;
      const socket = open(address);
      sockets.push(socket);
      timer = setTimeout(tryNext, ATTEMPT_DELAY_MS);
      socket.once('connect', () => {
        isConnected = true;
        clearTimeout(timer);
        for (const other of sockets) if (other !== socket) other.destroy();
        resolve(socket);
      });
      socket.on('error', (error) => {
        errors.push(error);
        tryNext();
        if (errors.length === addresses.length) reject(mostSpecific(errors));
      });
    };
    tryNext();
  });
}

/**
 * Picks the connection error to report. "Unreachable network" errors come last, because a missing IPv6 route is rarely
 * the real cause.
 */
function mostSpecific(errors: readonly NodeJS.ErrnoException[]): Error {
  return (
    errors.find(({ code }) => code !== 'ENETUNREACH' && code !== 'EADDRNOTAVAIL') ??
    errors[0] ??
    new Error('the name has no address')
  );
}

function causeOf(error: Error): Error {
  return error instanceof AggregateError ? mostSpecific(error.errors as Error[]) : error;
}

async function trustIn(ca: string | undefined): Promise<SecureContext> {
  return ca === undefined ? systemTrust() : (await import('node:tls')).createSecureContext({ ca });
}

let trust: SecureContext | undefined;

/**
 * Returns a TLS context that trusts Node's bundled certificate authorities and those installed on the machine. They are
 * read once.
 */
export async function systemTrust(): Promise<SecureContext> {
  const { createSecureContext, getCACertificates } = await import('node:tls');
  trust ??= createSecureContext({
    ca: [...new Set([...getCACertificates('default'), ...getCACertificates('system')])],
  });
  return trust;
}
