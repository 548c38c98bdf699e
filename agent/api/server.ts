/**
 * Serves the local API on a UNIX socket that only root and the socket's group may use (docs/internals/decisions/0002).
 * It validates every request, reports faults with their code, and streams events with a bounded backlog.
 */
import { isUtf8 } from 'node:buffer';
import { once } from 'node:events';
import { chmodSync, mkdirSync, rmSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { dirname } from 'node:path';
import type { Duplex } from 'node:stream';
import { setImmediate as endOfTurn } from 'node:timers/promises';
import type { Authority } from '#agent/platform/authority/authority.ts';
import type { ApiRouter } from '#agent/platform/contract/contract.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { isDryRun } from '#agent/platform/control/dry-run.ts';
import { authorize } from '#agent/platform/policy/roles.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { releaseIfHandedOver } from '#core/node/block-pool.ts';
import { errorReport, messageOf } from '#core/node/command-line/report.ts';
import type { Operator } from '#mesh/approvals/operators.ts';
import type { EventRecord } from '#mesh/node/state/views.ts';
import { BODY_BYTES_MAX, EVENTS_MAX, STREAM_BACKLOG_BYTES_MAX, STREAMS_MAX } from './limits.ts';
import {
  API_VERSION,
  encodeField,
  ERROR_TRAILER,
  INPUT_HEADER,
  SESSION_HEADER,
  STREAM_ERRORS_HEADER,
  STREAM_TYPES,
  WRITE_HEADER,
  UNKNOWN_METHOD,
} from './protocol.ts';
import { somebodyListens } from './socket.ts';

/** The socket's mode: only the agent's own user and group may use it. */
const SOCKET_MODE = 0o660;
const DIRECTORY_MODE = 0o750;
/** Calls may finish for this long when the agent stops. */
const CLOSE_GRACE_MS = 500;

const ORIGIN = 'http://agent';
/** Matches a request path that needs no URL parser, which would cost a twentieth of a short call. */
const PLAIN_PATH = /^\/v1\/\w[\w.-]*$/;
const STATUS_BY_EXIT = new Map<ExitCode, number>([
  [EXIT.usage, 400],
  [EXIT.badInput, 400],
  [EXIT.notPermitted, 403],
]);

const logins = new WeakMap<Duplex, Operator>();

export interface EventSource {
  recentEvents(limit: number): readonly EventRecord[];
  onEvent(listener: (event: EventRecord) => void): () => void;
}

export interface ApiServerOptions {
  readonly path: string;
  readonly route: ApiRouter;
  readonly authority: Pick<Authority, 'ofClient'>;
  readonly events: EventSource;
  readonly onProblem: (text: string) => void;
}

/** A listening API; `close` ends streams and removes the socket. */
export interface ApiServer {
  /** Serves an operator's connection, within the operator's role. */
  accept(stream: Duplex, operator: Operator): void;
  close(): Promise<void>;
}

/** Starts the API server. Throws if another agent holds the socket, or its folder cannot be written. */
export async function serveApi(options: ApiServerOptions): Promise<ApiServer> {
  const { path } = options;
  if (await somebodyListens(path))
    throw new Fault(ERROR_CODE.agentAlreadyRunning, `another agent is listening on ${path}`);
  try {
    mkdirSync(dirname(path), { recursive: true, mode: DIRECTORY_MODE });
    rmSync(path, { force: true }); // left behind by an agent that was killed
  } catch (error) {
    throw new Fault(
      ERROR_CODE.stateDirectoryUnusable,
      `the run directory ${dirname(path)} cannot be used: ${messageOf(error)}`,
      {
        cause: error,
        next: 'Make it writable for the agent, or choose another with --run-dir.',
      },
    );
  }
  const streams = new Set<ServerResponse>();
  const remote = new Set<Duplex>();
  const batchStart = sharedEndOfTurn();
  // Uploads may take longer than Node's default request timeout.
  const server = createServer({ requestTimeout: 0, maxHeaderSize: 2 * BODY_BYTES_MAX }, (request, response) => {
    void serve(request, response, options, streams, batchStart)
      .catch((error: unknown) => answerError(response, error))
      // An unread body would block the next request on this connection.
      .finally(() => request.resume());
  });
  server.on('clientError', (_error, socket) => socket.destroy());
  await listen(server, path);
  chmodSync(path, SOCKET_MODE);
  server.on('error', (error) => {
    options.onProblem(`the local API's socket: ${error.message}`);
  });
  return {
    accept: (connection, operator) => {
      if (!server.listening || connection.destroyed) return void connection.destroy();
      remote.add(connection.once('close', () => remote.delete(connection)));
      logins.set(connection, operator);
      server.emit('connection', connection);
    },
    close: async () => {
      for (const stream of streams) stream.end();
      // The server does not wait for connections that it was handed. A call on one would outlive its feature, and could seem complete.
      const closed = [...remote].map((connection) => new Promise((resolve) => connection.once('close', resolve)));
      closed.push(new Promise((resolve) => server.close(resolve)));
      const timer = systemClock.after(CLOSE_GRACE_MS, () => {
        server.closeAllConnections();
        for (const connection of remote) connection.destroy();
      });
      await Promise.all(closed);
      clearTimeout(timer);
      rmSync(path, { force: true });
    },
  };
}

/**
 * Returns a function that waits until this event-loop turn has read every ready socket. All callers of one turn get the
 * same promise, so they continue together, before any `process.nextTick` callback.
 */
function sharedEndOfTurn(): () => Promise<void> {
  let shared: Promise<void> | undefined;
  const wait = async (): Promise<void> => {
    await endOfTurn();
    shared = undefined;
  };
  return () => {
    shared ??= wait();
    return shared;
  };
}

async function serve(
  request: IncomingMessage,
  response: ServerResponse,
  options: ApiServerOptions,
  streams: Set<ServerResponse>,
  batchStart: () => Promise<void>,
): Promise<void> {
  const target = request.url ?? '/';
  const path = PLAIN_PATH.test(target) ? target : new URL(target, ORIGIN).pathname;
  if (request.method === 'GET' && path === '/v1/events') {
    stream(new URL(target, ORIGIN), response, options.events, streams);
    return;
  }
  const principal = options.authority.ofClient(logins.get(request.socket), request.headers[SESSION_HEADER]?.toString());
  if (request.method === 'GET' && path === '/v1/node') {
    send(response, 200, { v: API_VERSION, result: principal.node });
    return;
  }
  const disconnected = new AbortController();
  response.once('close', () => {
    if (!response.writableFinished) disconnected.abort();
  });
  const isCall = request.method === 'POST';
  const method = (isCall ? /^\/v1\/([\w.-]{1,64})$/ : /^\/v1\/allowed\/([\w.-]{1,64})$/).exec(path)?.[1];
  const route = method === undefined ? undefined : await options.route(method);
  if (route === undefined)
    throw new Fault(ERROR_CODE.invalidRequest, UNKNOWN_METHOD, {
      next: 'Compare the versions in `robonet version` and `robonet status -v`, and upgrade the older one. Programs: check the route in docs/reference/api.md.',
    });
  if (isCall && /\?./.test(target))
    throw new Fault(ERROR_CODE.invalidRequest, 'a method takes no query string', {
      next: 'Send every field in the JSON input.',
    });
  // The dispatcher checks the role too, but only after the input has been read.
  authorize(principal, route.spec);
  if (!isCall) return send(response, 200, { v: API_VERSION, result: null });
  if ((request.headers[STREAM_ERRORS_HEADER] ?? 'abort') !== 'abort')
    throw new Fault(ERROR_CODE.invalidRequest, `the header ${STREAM_ERRORS_HEADER} can only be "abort"`, {
      next: 'Correct it, or leave it out.',
    });
  if (route.spec.isBatched === true) await batchStart();
  const input = validate(route.spec.input, await readInput(request, route.spec.upload === true));
  // A handler that stops reading early must still be able to answer.
  const body = request.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>;
  if (route.spec.risk !== 'read' && !isDryRun(input)) response.setHeader(WRITE_HEADER, '1');
  const hasBody =
    INPUT_HEADER in request.headers && ('content-length' in request.headers || 'transfer-encoding' in request.headers);
  const result = await route.invoke(input, { principal, signal: disconnected.signal, body, hasBody });
  if (route.spec.streams === undefined) send(response, 200, { v: API_VERSION, result: result ?? null });
  else await sendStream(response, route.spec.streams, result as AsyncIterable<unknown>, disconnected.signal);
}

/**
 * Sends a streamed response. The headers go out with the first item, so an early error gets its HTTP status. A slow
 * reader pauses the source.
 */
async function sendStream(
  response: ServerResponse,
  kind: keyof typeof STREAM_TYPES,
  items: AsyncIterable<unknown>,
  signal: AbortSignal,
): Promise<void> {
  response.setHeader('content-type', STREAM_TYPES[kind]);
  const write = (item: unknown): boolean =>
    kind === 'bytes'
      ? response.write(item, () => releaseIfHandedOver(item as Uint8Array))
      : response.write(`${JSON.stringify(item)}\n`);
  for await (const item of items) if (!write(item)) await once(response, 'drain', { signal });
  response.end();
}

async function readInput(request: IncomingMessage, takesUpload: boolean): Promise<unknown> {
  const header = request.headers[INPUT_HEADER];
  if (typeof header === 'string') return parseInput(Buffer.from(header, 'base64url'));
  try {
    return await readBody(request);
  } catch (error) {
    if (!takesUpload || !isFault(error)) throw error;
    throw new Fault(
      ERROR_CODE.invalidRequest,
      `the header ${INPUT_HEADER} is missing, so the body was read as the input: ${error.message}`,
      {
        next: `Send the input in ${INPUT_HEADER}, as JSON in base64url.`,
      },
    );
  }
}

async function readBody(request: IncomingMessage): Promise<unknown> {
  // A short body arrives with its headers, and needs no iterator.
  const declaredBytes = Number(request.headers['content-length']);
  const isBuffered = declaredBytes > 0 && declaredBytes === request.readableLength;
  if (isBuffered && declaredBytes <= BODY_BYTES_MAX) return parseInput(request.read(declaredBytes) as Buffer);
  const parts: Buffer[] = [];
  let length = 0;
  for await (const part of request.iterator({ destroyOnReturn: false })) {
    if (!Buffer.isBuffer(part)) continue;
    length += part.length;
    if (length > BODY_BYTES_MAX)
      throw new Fault(ERROR_CODE.invalidRequest, `the request is larger than ${String(BODY_BYTES_MAX)} bytes`);
    parts.push(part);
  }
  return length === 0 ? {} : parseInput(Buffer.concat(parts));
}

function parseInput(bytes: Buffer): unknown {
  if (!isUtf8(bytes))
    throw new Fault(ERROR_CODE.invalidRequest, 'the request is not UTF-8', { next: 'Encode the JSON as UTF-8.' });
  try {
    return JSON.parse(bytes.toString('utf8'));
  } catch (error) {
    if (error instanceof SyntaxError)
      throw new Fault(ERROR_CODE.invalidRequest, 'the request is not JSON', { cause: error });
    throw error;
  }
}

function stream(url: URL, response: ServerResponse, events: EventSource, streams: Set<ServerResponse>): void {
  if (streams.size >= STREAMS_MAX)
    throw new Fault(ERROR_CODE.agentTimeout, `${String(STREAMS_MAX)} event streams are already open`);
  const limit = Math.min(EVENTS_MAX, Math.max(0, Number(url.searchParams.get('limit') ?? '0') || 0));
  response.writeHead(200, { 'content-type': 'application/x-ndjson' });
  const write = (event: EventRecord): void => {
    response.write(`${JSON.stringify({ v: API_VERSION, type: 'event', ...event })}\n`);
    if (response.writableLength > STREAM_BACKLOG_BYTES_MAX) response.destroy();
  };
  if (limit > 0) for (const event of events.recentEvents(limit).toReversed()) write(event);
  response.flushHeaders();
  streams.add(response);
  const stop = events.onEvent(write);
  response.on('close', () => {
    stop();
    streams.delete(response);
  });
}

function answerError(response: ServerResponse, error: unknown): void {
  const report = errorReport(error);
  if (response.headersSent) {
    response.addTrailers({ [ERROR_TRAILER]: encodeField(report) });
    if (response.req.headers[STREAM_ERRORS_HEADER] === 'abort') cutOff(response);
    else response.end();
    return;
  }
  send(response, STATUS_BY_EXIT.get(report.exit) ?? 500, { v: API_VERSION, error: report });
}

/** Ends the connection without the last chunk. Node holds back this turn's writes, which must reach the client first. */
function cutOff(response: ServerResponse): void {
  setImmediate(() => response.socket?.end());
}

function send(response: ServerResponse, status: number, document: object): void {
  const body = `${JSON.stringify(document)}\n`;
  response.writeHead(status, { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) });
  response.end(body);
}

function listen(server: Server, path: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const failed = (error: Error): void => {
      reject(
        new Fault(ERROR_CODE.stateDirectoryUnusable, `cannot listen on ${path}: ${error.message}`, {
          cause: error,
          next: 'Choose a shorter or writable place with --run-dir.',
        }),
      );
    };
    server.once('error', failed);
    server.listen(path, () => {
      server.removeListener('error', failed);
      resolve();
    });
  });
}
