/** Forwards HTTP by host name. A request is repeated only if no backend has received it, or if it is a GET, HEAD or OPTIONS without a body. */
import {
  Agent,
  type ClientRequest,
  createServer,
  type IncomingMessage,
  request as send,
  type Server,
  type ServerResponse,
  STATUS_CODES,
} from 'node:http';
import type { Socket } from 'node:net';
import { collectBuffersEarly } from '#core/node/buffer-collection.ts';
import { BackendConnections } from './backend-connections.ts';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';
import type { Outcome, Pool, Target } from './pool.ts';
import { clientOf, limitConnect, splice } from './port-proxy.ts';
import { hostOf } from './request-host.ts';
import type { ResponseHead } from './response-parser.ts';

const HOP_BY_HOP = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'proxy-authenticate',
  'proxy-authorization',
  'te',
  'upgrade',
  'expect',
]);
/** A client must not choose what the backend takes for its address. Some servers read `_` as `-`. */
const FORWARDING = /^(?:forwarded|x[-_]real[-_]ip|x[-_]forwarded[-_].*)$/;
const FRAMING = new Set(['host', 'content-length', 'transfer-encoding']);
const TRANSFER_ENCODING = /^transfer-encoding$/;
const SAFE_METHODS = new Set(['GET', 'HEAD', 'OPTIONS']);
/** A client that has closed its side may still be reading, as `nc` does, or be gone. */
const HALF_CLOSED_IDLE_MS = 10_000;

type Refuse = (status: number, text: string) => void;

export class HttpProxy {
  readonly #find: (host: string) => Pool | undefined;
  readonly #server: Server;
  readonly #reused = new BackendConnections();
  /** A request that cannot be repeated gets a new connection, which shows that the backend is alive before anything is sent. */
  readonly #fresh = new Agent({ keepAlive: false });

  constructor(find: (host: string) => Pool | undefined) {
    this.#find = find;
    const shouldUpgradeCallback = (request: IncomingMessage): boolean =>
      !hasBody(request) && request.headers.upgrade !== 'h2c';
    this.#server = createServer({
      requestTimeout: 0,
      headersTimeout: 30_000,
      keepAliveTimeout: 95_000,
      maxHeaderSize: LIMITS.headerBytesMax,
      shouldUpgradeCallback,
    });
    Object.assign(this.#server, { httpAllowHalfOpen: true });
    this.#server.on('request', (request, response) => this.#onRequest(request, response));
    this.#server.on('upgrade', (request, socket, head) => this.#onUpgrade(request, socket as Socket, head));
    // Starts the checks of `headersTimeout`. The connections come from other listeners.
    this.#server.emit('listening');
  }

  accept(socket: Socket): void {
    collectBuffersEarly();
    socket.once('end', () => socket.setTimeout(HALF_CLOSED_IDLE_MS));
    this.#server.emit('connection', socket);
  }

  close(): void {
    this.#server.closeAllConnections();
    this.#server.close();
    this.#reused.close();
    this.#fresh.destroy();
  }

  #route(request: IncomingMessage, refuse: Refuse, attempt: (pool: Pool, target: Target) => Promise<Outcome>): void {
    const { socket, url = '', rawHeaders } = request;
    const host = hostOf(url, rawHeaders);
    if (host === undefined) return refuse(400, 'the host is ambiguous; send one valid Host field that matches the URL');
    const pool = this.#find(host);
    if (pool === undefined) return refuse(404, 'nothing is published under this host name; see `robonet name list`');
    if (!pool.admits(clientOf(socket))) return refuse(403, 'this name is served only to local networks');
    pool
      .serve(
        (target) => attempt(pool, target),
        () => socket.destroyed,
      )
      .then(
        (reason) => reason === null || refuse(503, reason),
        () => refuse(400, 'the request cannot be forwarded'),
      );
  }

  #onRequest(request: IncomingMessage, response: ServerResponse): void {
    const refuse: Refuse = (status, text) => {
      if (response.headersSent) return void response.destroy();
      request.unpipe().resume();
      const headers = {
        'content-type': 'text/plain; charset=utf-8',
        'x-content-type-options': 'nosniff',
        ...(status === 503 && { 'retry-after': '5' }),
      };
      response.writeHead(status, STATUS_CODES[status], headers).end(`${text}\n`);
    };
    if (SAFE_METHODS.has(request.method ?? '') && !hasBody(request))
      this.#route(request, refuse, (pool, target) => this.#forwardRepeatable(pool, target, request, response, refuse));
    else this.#route(request, refuse, (pool, target) => this.#forwardOnce(pool, target, request, response, refuse));
  }

  #forwardRepeatable(
    pool: Pool,
    { node, host, http = 80 }: Target,
    request: IncomingMessage,
    response: ServerResponse,
    refuse: Refuse,
  ): Promise<Outcome> {
    return new Promise((resolve) => {
      const { method = '', url = '' } = request;
      // The server's parser has refused line breaks and other control characters in all of these.
      const text = headOf(`${method} ${url} HTTP/1.1`, headersFor(request, ['Connection', 'keep-alive']));
      const exchange = this.#reused.send(host, http, method, text, {
        onPart: ({ head, body, isLast }) => {
          if (isLast) release();
          if (head !== undefined) {
            resolve(null);
            if (!relayHead(head, response, refuse, exchange.abort)) return false;
          }
          if (isLast) response.end(body);
          else if (body === undefined) {
            if (head !== undefined) flushHead(response);
          } else if (!response.write(body)) {
            response.once('drain', exchange.resume);
            return false;
          }
          return true;
        },
        onError: (error, wasIdle) => {
          release();
          request.off('close', exchange.abort);
          if (response.headersSent && !response.writableEnded) response.destroy();
          resolve(request.destroyed ? null : wasIdle ? 'again' : error);
        },
      });
      const release = pool.track(node, exchange.abort);
      // Unlike the response, the request also closes if it was pipelined behind another.
      request.on('close', exchange.abort);
    });
  }

  #forwardOnce(
    pool: Pool,
    target: Target,
    request: IncomingMessage,
    response: ServerResponse,
    refuse: Refuse,
  ): Promise<Outcome> {
    return new Promise((resolve) => {
      const upstream = open(request, target, this.#fresh, hasBody(request) ? [] : ['Content-Length', '0']);
      let isSent = false;
      let isAnswered = false;
      const abort = (): void => void upstream.destroy(new Error('the connection was lost'));
      const release = pool.track(target.node, abort);
      const onClientGone = (): void => (response.writableFinished && request.complete ? undefined : abort());
      response.once('close', onClientGone);
      upstream.once('close', release);
      upstream.once('socket', (socket) =>
        socket.once('connect', () => {
          isSent = true;
          request.pipe(upstream);
        }),
      );
      upstream.on('error', (error) => {
        // A backend may refuse an upload and close the connection. Its response still counts.
        if (isAnswered) return void request.unpipe().resume();
        response.off('close', onClientGone);
        if (response.destroyed) return resolve(null);
        if (!isSent) return resolve(error);
        refuse(502, `the replica failed while it had this request, which was not repeated: ${error.message}`);
        resolve(null);
      });
      upstream.once('response', (answer) => {
        isAnswered = true;
        resolve(null);
        if (!relayHead(answer, response, refuse, abort)) return;
        if (answer.headers['content-length'] === undefined) flushHead(response);
        answer.on('error', () => response.destroy()).pipe(response);
      });
    });
  }

  #onUpgrade(request: IncomingMessage, client: Socket, head: Buffer): void {
    const refuse: Refuse = (status, text) =>
      void client.end(
        `HTTP/1.1 ${String(status)} ${STATUS_CODES[status] ?? ''}\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n${text}\n`,
        () => client.destroy(),
      );
    client.on('error', () => client.destroy());
    this.#route(request, refuse, (pool, target) => {
      const upstream = open(request, target, this.#fresh, [
        'Connection',
        'Upgrade',
        'Upgrade',
        request.headers.upgrade ?? '',
      ]);
      const abort = (): void => void upstream.destroy(new Error('the connection was lost'));
      upstream.once('close', pool.track(target.node, abort)).end();
      client.once('close', abort);
      return new Promise((resolve) => {
        upstream.on('error', resolve);
        upstream.once('upgrade', (answer, backend, rest) => {
          client.off('close', abort).write(headOf(statusLine(answer), answer.rawHeaders), 'latin1');
          client.write(rest);
          backend.write(head);
          splice(pool, target.node, client, backend);
          resolve(null);
        });
        upstream.once('response', (answer) => {
          client.write(
            headOf(statusLine(answer), [...endToEnd(answer.rawHeaders, TRANSFER_ENCODING), 'Connection', 'close']),
            'latin1',
          );
          answer.on('error', () => client.destroy()).pipe(client.resume());
          resolve(null);
        });
      });
    });
  }
}

function hasBody({ headers }: IncomingMessage): boolean {
  return headers['transfer-encoding'] !== undefined || headers['content-length'] !== undefined;
}

function open(
  request: IncomingMessage,
  { host, http: port }: Target,
  agent: Agent,
  extra: readonly string[],
): ClientRequest {
  const { method, url: path } = request;
  const upstream = send({
    host,
    port,
    method,
    path,
    agent,
    maxHeaderSize: LIMITS.headerBytesMax,
    headers: headersFor(request, extra),
  });
  return upstream.once('socket', (backend) => limitConnect(backend, LIMITS.connectMs));
}

function headersFor({ socket, headers, rawHeaders }: IncomingMessage, extra: readonly string[]): string[] {
  const client = clientOf(socket);
  const scheme = 'encrypted' in socket ? 'https' : 'http';
  const kept = endToEnd(rawHeaders, FORWARDING);
  kept.push(
    'X-Forwarded-For',
    client,
    'X-Real-IP',
    client,
    'X-Forwarded-Proto',
    scheme,
    'X-Forwarded-Host',
    headers.host ?? '',
    ...extra,
  );
  return kept;
}

/** False if the head is invalid. The client then has a 502. */
function relayHead(
  { statusCode = 502, statusMessage, rawHeaders }: ResponseHead,
  response: ServerResponse,
  refuse: Refuse,
  abort: () => void,
): boolean {
  try {
    if (statusCode < 200) throw new Error('the client asked for no upgrade');
    response.writeHead(statusCode, statusMessage, endToEnd(rawHeaders, TRANSFER_ENCODING));
    return true;
  } catch {
    abort();
    refuse(502, 'the replica sent an invalid response');
    return false;
  }
}

/** `flushHeaders` would encode the head as UTF-8, although each of its characters stands for one byte. */
function flushHead(response: ServerResponse): void {
  response.write('', 'latin1');
}

/**
 * Takes and returns names and values in turn.
 * Content-Length comes last, because `node:http` decodes a Content-Disposition that follows it as UTF-8.
 */
function endToEnd(headers: readonly string[], dropped: RegExp): string[] {
  const kept: string[] = [];
  const length: string[] = [];
  let named = '';
  for (let at = 0; at < headers.length; at += 2) {
    const name = headers[at] ?? '';
    const value = headers[at + 1] ?? '';
    const key = name.toLowerCase();
    if (key === 'connection' && value !== 'keep-alive') named += `,${value}`;
    if (key === 'content-length') length.push(name, value);
    else if (!HOP_BY_HOP.has(key) && !dropped.test(key)) kept.push(name, value);
  }
  kept.push(...length);
  if (named === '') return kept;
  const options = new Set(named.split(',').map((each) => each.trim().toLowerCase()));
  for (const name of FRAMING) options.delete(name);
  return kept.filter((_, at) => !options.has(kept[at - (at % 2)]?.toLowerCase() ?? ''));
}

const statusLine = ({ statusCode, statusMessage = '' }: ResponseHead): string =>
  `HTTP/1.1 ${String(statusCode)} ${statusMessage}`;

function headOf(firstLine: string, headers: readonly string[]): string {
  let text = firstLine;
  for (let at = 0; at < headers.length; at += 2) text += `\r\n${headers[at] ?? ''}: ${headers[at + 1] ?? ''}`;
  return `${text}\r\n\r\n`;
}
