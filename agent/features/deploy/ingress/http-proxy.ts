/**
 * Forwards HTTP by host name. A request is repeated only if no backend has received it, or if it is a GET, HEAD or
 * OPTIONS without a body.
 */
import { createServer, IncomingMessage, type Server, STATUS_CODES } from 'node:http';
import { createServer as createHttp2Server, type Http2Server } from 'node:http2';
import type { Socket } from 'node:net';
import type { Duplex, Writable } from 'node:stream';
import { tuneHeapForTransfers } from '#core/node/buffer-collection.ts';
import { BackendConnections, type Receiver } from './backend-connections.ts';
import { isRedirectLoop, secureUrlOf, tlsPortOf } from './backend-tls.ts';
import {
  fieldsOf,
  hasBody,
  headOf,
  isChunked,
  isSecure,
  type Request,
  requestHead,
  type Response,
  sendBody,
  sendHead,
  sendInterim,
  sendText,
  sendTrailers,
} from './http-messages.ts';
import { forwardUpgrade } from './http-upgrade.ts';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';
import { type Outcome, type Pool, type Target } from './pool.ts';
import { HTTP_PORT, HTTPS_PORT } from './public/publication.ts';
import { clientOf } from './port-proxy.ts';
import { hostOf } from './request-host.ts';
import type { ResponsePart } from './response-parser.ts';

const SAFE_METHODS = new Set(['GET', 'HEAD', 'OPTIONS']);
/**
 * The idle timeout after a client has closed its side of the connection. It may still be reading, as `nc` does, or be
 * gone.
 */
const HALF_CLOSED_IDLE_MS = 10_000;
const IDLE_MS = 95_000;
/** The HTTP/2 flow control window. The default of 64 KiB would limit an upload over Wi-Fi. */
const WINDOW_BYTES = 512 * 1024;

type Refuse = (status: number, text: string) => void;

export interface Site {
  readonly pool: Pool;
  /** The port to connect to instead of the backends' HTTP port. */
  readonly port?: number;
}

export interface Router {
  find(host: string): Site | undefined;
  /** Returns the certificates, as PEM, that vouch for another node's proxy as this host. */
  caOf?(host: string): string | undefined;
  /** Returns true if the router has responded to the request itself, in place of a backend. */
  intercept?(host: string, request: Request, response: Response): boolean;
}

export class HttpProxy {
  readonly #router: Router;
  readonly #http1: Server;
  readonly #http2: Http2Server;
  readonly #backends = new BackendConnections();
  /**
   * The pools whose HTTP port has redirected an HTTPS request to itself. Such requests go to their port 443 until that
   * fails.
   */
  readonly #needingTls = new WeakSet<Pool>();

  constructor(router: Router) {
    this.#router = router;
    this.#http1 = createServer({
      requestTimeout: 0,
      headersTimeout: 30_000,
      keepAliveTimeout: IDLE_MS,
      maxHeaderSize: LIMITS.headerBytesMax,
      shouldUpgradeCallback: mayUpgrade,
    });
    // By default Node drops the fields beyond a count, which may include those that frame the body.
    Object.assign(this.#http1, { httpAllowHalfOpen: true, maxHeadersCount: 0 });
    this.#http1.on('upgrade', (request, client, head) => this.#onUpgrade(request, client, head));
    this.#http2 = createHttp2Server({
      maxSessionMemory: 64,
      maxHeaderListPairs: 1_000,
      maxSendHeaderBlockLength: 2 * LIMITS.headerBytesMax,
      settings: { maxConcurrentStreams: LIMITS.streamsMax, initialWindowSize: WINDOW_BYTES },
    }).on('session', (session) => {
      session.setLocalWindowSize(2 * WINDOW_BYTES);
      session.setTimeout(IDLE_MS, () => session.close());
    });
    const onRequest = (request: Request, response: Response): void => this.#onRequest(request, response);
    for (const event of ['request', 'checkContinue', 'checkExpectation']) {
      this.#http1.on(event, onRequest);
      this.#http2.on(event, onRequest);
    }
    // Starts the checks of `headersTimeout`. The connections come from other listeners.
    this.#http1.emit('listening');
  }

  accept(socket: Socket): void {
    tuneHeapForTransfers();
    if ('alpnProtocol' in socket && socket.alpnProtocol === 'h2') {
      socket.allowHalfOpen = false;
      this.#http2.emit('connection', socket);
      return;
    }
    socket.once('end', () => socket.setTimeout(HALF_CLOSED_IDLE_MS));
    this.#http1.emit('connection', socket);
  }

  close(): void {
    this.#http1.closeAllConnections();
    this.#http1.close();
    this.#backends.close();
  }

  #onRequest(request: Request, response: Response): void {
    const refuse: Refuse = (status, text) => {
      if (response.headersSent) response.destroy(new Error(text));
      else sendText(response, status, text, status === 503 ? ['Retry-After', '5'] : []);
    };
    const host = hostOf(request.url ?? '', fieldsOf(request));
    if (host !== undefined && this.#router.intercept?.(host, request, response) === true) return;
    this.#route(host, request, refuse, (pool, target) => this.#forward(pool, target, request, response, refuse));
  }

  /** `client` has the bytes that follow the request's body. It is the socket itself only if that body has arrived. */
  #onUpgrade(request: IncomingMessage, client: Duplex, unread: Buffer): void {
    const { socket, url = '', rawHeaders } = request;
    const refuse: Refuse = (status, text) => {
      const line = `HTTP/1.1 ${String(status)} ${STATUS_CODES[status] ?? ''}`;
      socket.write(`${headOf(line, ['Content-Type', 'text/plain', 'Connection', 'close'])}${text}\n`);
      socket.destroySoon();
    };
    client.on('error', () => client.destroy()).unshift(unread);
    this.#route(hostOf(url, rawHeaders), request, refuse, (pool, target) =>
      forwardUpgrade(pool, target, { request, client }, refuse),
    );
  }

  #route(
    host: string | undefined,
    request: Request,
    refuse: Refuse,
    attempt: (pool: Pool, target: Target) => Promise<Outcome>,
  ): void {
    if (host === undefined) return refuse(400, 'the host is ambiguous; send one valid Host field that matches the URL');
    const site = this.#router.find(host);
    if (site === undefined) return refuse(404, 'nothing is published under this host name; see `robonet name list`');
    const { pool, port } = site;
    const { socket } = request;
    if (!pool.admits(clientOf(socket))) return refuse(403, 'this name is served only to local networks');
    const send = (target: Target): Promise<Outcome> => {
      const tlsPort = this.#needingTls.has(pool) && isSecure(request) ? tlsPortOf(pool.publication) : undefined;
      const isExposed = pool.isExposed(target);
      // Without a tunnel, what arrived encrypted goes to the proxy of the backend's node, encrypted too.
      const isPlainBackend = tlsPort === undefined && (port !== undefined || target.isTls !== true);
      if (isExposed && isSecure(request) && (isPlainBackend || target.isLoopbackOnly === true)) {
        const ca = this.#router.caOf?.(host);
        return ca !== undefined && pool.hasProxy(target)
          ? attempt(pool, { ...target, http: HTTPS_PORT, serverName: host, ca })
          : Promise.resolve(new Error('it takes no encrypted connection now'));
      }
      if (tlsPort === undefined && port !== undefined) return attempt(pool, { ...target, http: port });
      if (target.http === undefined && tlsPort === undefined)
        return Promise.resolve(new Error('it serves no page yet'));
      if (isExposed && target.isLoopbackOnly === true) return attempt(pool, { ...target, http: HTTP_PORT });
      if (tlsPort === undefined) return attempt(pool, target.isTls === true ? { ...target, serverName: host } : target);
      return attempt(pool, { ...target, http: tlsPort, serverName: host }).then((outcome) => {
        if (!(outcome instanceof Error)) return outcome;
        this.#needingTls.delete(pool);
        return new Error(`its HTTP port redirects to HTTPS, but its port 443 fails: ${outcome.message}`);
      });
    };
    pool
      .serve(clientOf(socket), send, () => socket.destroyed)
      .then(
        (reason) => reason === null || refuse(503, reason),
        () => refuse(400, 'the request cannot be forwarded'),
      );
  }

  #forward(pool: Pool, target: Target, request: Request, response: Response, refuse: Refuse): Promise<Outcome> {
    return new Promise((resolve) => {
      const { method = '', socket } = request;
      const isRepeatable = SAFE_METHODS.has(method) && !hasBody(request);
      const connection = ['Connection', isRepeatable ? 'keep-alive' : 'close'];
      const head = requestHead(request, pool.sendsForwardedFor(target), connection);
      // Unlike the response, an unread request also closes if it was pipelined behind another.
      const client: NodeJS.EventEmitter = isRepeatable && request instanceof IncomingMessage ? request : response;
      const mayUseTls = target.serverName === undefined && tlsPortOf(pool.publication) !== undefined;
      let mayRepeat = true;
      const receiver: Receiver = {
        onPart: (part) => {
          if (part.isLast) release();
          if (mayUseTls && isRedirectLoop(request, part)) {
            this.#needingTls.add(pool);
            if (!isRepeatable) sendText(response, 307, 'repeat the request', ['Location', secureUrlOf(request)]);
            resolve(isRepeatable ? 'again' : null);
            exchange.abort();
            return false;
          }
          if (part.head !== undefined) resolve(null);
          try {
            if (relay(part, response)) return true;
            response.once('drain', exchange.resume);
          } catch {
            resolve(null);
            refuse(502, 'the replica sent an invalid response');
            exchange.abort();
          }
          return false;
        },
        onError: (error, wasIdle) => {
          release();
          client.off('close', exchange.abort);
          if (socket.destroyed || response.writableEnded) return resolve(null);
          if (mayRepeat && !response.headersSent) return resolve(wasIdle ? 'again' : error);
          refuse(502, `the replica failed while it had this request, which was not repeated: ${error.message}`);
          resolve(null);
        },
      };
      const exchange = isRepeatable
        ? this.#backends.send(target, method, head, receiver)
        : this.#backends.sendOnce(target, method, head, receiver, (backend) => {
            mayRepeat = false;
            sendBody(request, backend);
          });
      const release = pool.track(target.node, exchange.abort);
      client.on('close', exchange.abort);
    });
  }
}

/**
 * Whether the proxy forwards this upgrade request. h2c is refused, because a client could then send requests that the
 * proxy does not check.
 */
function mayUpgrade(request: IncomingMessage): boolean {
  const { upgrade = '', 'content-length': length = 0 } = request.headers;
  return !/\bh2c\b/i.test(upgrade) && !isChunked(request) && Number(length) <= LIMITS.headerBytesMax;
}

/**
 * Sends part of a backend's response to the client. Returns false if the client must first read what it has been sent.
 */
function relay({ interim, head, body, trailers, isLast }: ResponsePart, response: Response): boolean {
  const output: Writable = response;
  for (const each of interim) sendInterim(each, response);
  if (head !== undefined) sendHead(head, response, body === undefined && !isLast);
  if (trailers !== undefined) sendTrailers(trailers, response);
  if (isLast) output.end(body);
  return isLast || body === undefined || output.write(body);
}
