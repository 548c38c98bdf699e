/**
 * The command line's side of the local API: typed calls over the UNIX socket or an operator's connection; what went wrong in the agent arrives as the
 * same fault it was there. Never touches the agent's state itself.
 */
import { type Agent, type ClientRequest, type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http';
import { connect, type Socket } from 'node:net';
import { dirname } from 'node:path';
import type { ApiCaller, CallOptions } from '#agent/platform/contract/contract.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, faultFromReport, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import type { EventRecord } from '#mesh/node/state/views.ts';
import { endWords, lastEnd } from './last-end.ts';
import { ANSWER_BYTES_MAX, ANSWER_MS_MAX } from './limits.ts';
import { encodeField, ERROR_TRAILER, INPUT_HEADER, SESSION_HEADER, STREAM_TYPES, WRITE_HEADER } from './protocol.ts';

/** The default path of the agent's socket. */
export const SOCKET_PATH = '/run/robonet/agent.sock';

const READ_BYTES = 512 * 1024;
const NODE_URL = '/v1/node';
const NODE_MS_MAX = 5_000;
/** The longest delay that a Node timer supports. A longer one would fire at once. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** The buffer for socket reads. All connections share it, because each read is copied at once. */
let readBuffer: Buffer | undefined;

export interface ClientOptions extends CallOptions {
  /** The call's timeout. 0 waits without limit, which is the default for streams and uploads. */
  readonly timeoutMs?: number;
}

/** A member that is reached over the network. */
export interface Endpoint {
  readonly member: string;
  readonly meshId: string;
  readonly agent: Agent;
}

/**
 * Returns the session token to send with a call, if there is one. `nodeOf` asks the agent for its identity, and is
 * another function once the client has reconnected.
 */
export type SessionSource = (nodeOf: () => Promise<string>) => Promise<string | undefined>;

export interface SentCall {
  readonly method: string;
  readonly input: unknown;
}

export interface AgentClient extends ApiCaller<ClientOptions> {
  readonly path: string;
  /** Returns the remote node that the client uses, or undefined if it uses the local socket. */
  remote(): Promise<Endpoint | undefined>;
  /**
   * Lets the next call connect anew, to any member, if a connection was lost. Returns whether that has happened to this
   * client at any time. Without this call, a client stays with its node.
   */
  reconnect(): boolean;
  /** Throws if the operator's role does not allow the method. The method itself is not called. */
  checkRole(method: string, signal: AbortSignal): Promise<void>;
  /** The latest call that returned this high-risk request. */
  originOf(request: string): SentCall | undefined;
  /** Whether a call has changed something, or `noteChange` was called. A request that waits for approval is no change. */
  hasChanged(): boolean;
  /** Records a change that no response shows, such as a local file that was written. */
  noteChange(): void;
  /** Records that the calls so far have had no effect after all. */
  noteNoChange(): void;
  /** Past events (at most `limit`, oldest first), then new ones until the signal or the agent ends the stream. */
  events(limit: number, signal?: AbortSignal): AsyncIterable<EventRecord>;
  /** Passes `events` to a callback. */
  follow(limit: number, onEvent: (event: EventRecord) => void, signal: AbortSignal): Promise<void>;
}

/** The agent that a client's calls go to. */
class Target {
  readonly path: string;
  hasAnswered = false;
  /** Whether a connection to the agent has broken, or could not be made. */
  isLost = false;
  readonly #connect: (() => Promise<Endpoint | undefined>) | undefined;
  readonly #sessions: SessionSource | undefined;
  #endpoint: Promise<Endpoint | undefined> | undefined;

  constructor(path: string, connect?: () => Promise<Endpoint | undefined>, sessions?: SessionSource) {
    this.path = path;
    this.#connect = connect;
    this.#sessions = sessions;
  }

  async remote(): Promise<Endpoint | undefined> {
    this.#endpoint ??= this.#connect?.().catch((error: unknown) => {
      this.isLost = true;
      throw error;
    });
    return this.#endpoint;
  }

  async session(): Promise<string | undefined> {
    return this.#sessions?.(this.#nodeOf);
  }

  readonly #nodeOf = async (): Promise<string> =>
    String(await only(exchange(this, NODE_URL, undefined, { timeoutMs: NODE_MS_MAX })));
}

/** `connect` runs before the first call, and may choose a remote member instead of the socket. */
export function createClient(
  path: string,
  connect?: () => Promise<Endpoint | undefined>,
  sessions?: SessionSource,
): AgentClient {
  let target = new Target(path, connect, sessions);
  let hasReconnected = false;
  const remote = (): Promise<Endpoint | undefined> => target.remote();
  const origins = new Map<string, SentCall>();
  let hasChanged = false;
  const noteChange = (): void => {
    hasChanged = true;
  };
  const call = async (method: string, input: unknown, options: ClientOptions = {}): Promise<unknown> => {
    let isWrite = false;
    const timeoutMs = options.body === undefined ? ANSWER_MS_MAX : 0;
    const onSuccess = (headers: IncomingHttpHeaders): void => {
      isWrite = WRITE_HEADER in headers;
      if (Object.values(STREAM_TYPES).some((type) => type === headers['content-type']))
        throw new Fault(ERROR_CODE.invalidRequest, `${method} is a streaming method`, {
          effect: 'The call was begun, then cancelled.',
          next: 'Use `stream` instead of `call`.',
        });
    };
    const result = await only(exchange(target, `/v1/${method}`, input, { timeoutMs, ...options }, onSuccess));
    const id = (result as { request?: unknown } | null)?.request;
    if (typeof id === 'string') origins.set(id, { method, input });
    else
      hasChanged ||=
        isWrite && !Object.values(input ?? {}).some((value) => typeof value === 'string' && origins.has(value));
    return result;
  };
  const stream = (method: string, input: unknown, options: ClientOptions = {}): AsyncIterable<unknown> =>
    exchange(target, `/v1/${method}`, input, options, (headers) => {
      hasChanged ||= WRITE_HEADER in headers;
    });
  return {
    // The agent's contracts give these results their types.
    ...({ call, stream } as ApiCaller<ClientOptions>),
    path,
    remote,
    reconnect() {
      if (!target.isLost) return hasReconnected;
      hasReconnected ||= target.hasAnswered;
      if (hasReconnected) target = new Target(path, connect, sessions);
      return hasReconnected;
    },
    async checkRole(method, signal) {
      if ((await remote()) === undefined) return;
      await only(exchange(target, `/v1/allowed/${method}`, undefined, { signal, timeoutMs: ANSWER_MS_MAX }));
    },
    originOf: (id) => origins.get(id),
    hasChanged: () => hasChanged,
    noteChange,
    noteNoChange() {
      hasChanged = false;
    },
    async *events(limit, signal) {
      for await (const line of exchange(
        target,
        `/v1/events?limit=${String(limit)}`,
        undefined,
        signal ? { signal } : {},
      ))
        yield eventOf(line as Record<string, unknown>);
    },
    async follow(limit, onEvent, signal) {
      for await (const event of this.events(limit, signal)) onEvent(event);
    },
  };
}

async function only(results: AsyncIterable<unknown>): Promise<unknown> {
  for await (const result of results) return result;
  throw new Fault(ERROR_CODE.agentResponseUnreadable, "the agent's response is empty");
}

/**
 * Sends one HTTP request to the agent, and yields the result of a plain method, or each item of a streaming one.
 * Without input it is a GET.
 */
async function* exchange(
  target: Target,
  url: string,
  input: unknown,
  { timeoutMs = 0, signal, body }: ClientOptions,
  onSuccess?: (headers: IncomingHttpHeaders) => void,
): AsyncIterable<unknown> {
  const remote = await target.remote();
  const wasAborted = signal?.aborted === true;
  const session = url === NODE_URL ? undefined : await target.session();
  if (signal?.aborted === true && (remote !== undefined || !wasAborted))
    throw new Fault(ERROR_CODE.interrupted, 'interrupted');
  const via = remote === undefined ? { createConnection: () => connectLocal(target.path) } : { agent: remote.agent };
  // Keep-alive lets the agent refuse an upload half-way without resetting the connection.
  const headers =
    body === undefined
      ? { 'content-type': 'application/json' }
      : { [INPUT_HEADER]: encodeField(input), connection: 'keep-alive' };
  const sent = request({ ...via, path: url, method: input === undefined ? 'GET' : 'POST', headers });
  if (session !== undefined) sent.setHeader(SESSION_HEADER, session);
  let failure: unknown;
  let isOver = false;
  let abandon: (error: unknown) => void;
  const responded = new Promise<IncomingMessage>((resolve, reject) => {
    abandon = reject;
    sent.on('response', resolve).on('error', (error) => {
      if (failure === undefined && !isOver) target.isLost = true;
      reject(remote === undefined ? connectionFault(error, target.path) : connectionLost(error, remote));
    });
  });
  const fail = (error: unknown): void => {
    failure ??= error;
    // A request that still waits for a connection emits no error.
    abandon(error);
    sent.destroy();
  };
  const interrupt = (): void => fail(new Fault(ERROR_CODE.interrupted, 'interrupted'));
  const expire = (): void => {
    target.isLost = true;
    fail(new Fault(ERROR_CODE.agentTimeout, `the agent did not respond within ${formatDuration(timeoutMs)}`));
  };
  const timer = timeoutMs > 0 && timeoutMs <= TIMER_MS_MAX ? systemClock.after(timeoutMs, expire) : undefined;
  signal?.addEventListener('abort', interrupt, { once: true });
  if (body === undefined) sent.end(JSON.stringify(input));
  else upload(body, sent).catch(fail);
  try {
    const response = await responded;
    target.hasAnswered = true;
    if (response.statusCode === 200) onSuccess?.(response.headers);
    yield* readResponse(response);
  } catch (error) {
    if (failure !== undefined || isFault(error)) throw failure ?? error;
    target.isLost = true;
    if (remote !== undefined) throw connectionLost(error, remote);
    throw localConnectionLost(error);
  } finally {
    isOver = true;
    clearTimeout(timer);
    signal?.removeEventListener('abort', interrupt);
    sent.destroy();
  }
}

/**
 * Connects to the agent's socket with a large read buffer. Node's own reads are at most 64 kB; larger ones save CPU
 * time in a download.
 */
function connectLocal(path: string): Socket {
  readBuffer ??= Buffer.allocUnsafeSlow(READ_BYTES);
  const buffer = readBuffer;
  const callback = (length: number): boolean => {
    const bytes = buffer.subarray(0, length);
    // The HTTP parser copies what it keeps, so only bytes that have to wait need a copy here.
    const isParsedNow = socket.readableFlowing === true && socket.readableLength === 0;
    if (!isParsedNow) return socket.push(Buffer.from(bytes));
    socket.emit('data', bytes);
    return true;
  };
  const socket: Socket = connect({ path, onread: { buffer, callback } });
  return socket;
}

async function upload(body: AsyncIterable<Uint8Array>, sent: ClientRequest): Promise<void> {
  let resume = (): void => undefined;
  sent.on('drain', () => resume()).on('close', () => resume());
  sent.flushHeaders();
  for await (const chunk of body) {
    if (sent.destroyed) return;
    if (!sent.write(chunk))
      await new Promise<void>((resolve) => {
        resume = resolve;
      });
  }
  sent.end();
}

async function* readResponse(response: IncomingMessage): AsyncIterable<unknown> {
  const type = response.headers['content-type'];
  if (type === STREAM_TYPES.bytes) yield* response;
  else {
    let text = '';
    for await (const chunk of response.setEncoding('utf8')) {
      text += String(chunk);
      if (text.length > ANSWER_BYTES_MAX)
        throw new Fault(
          ERROR_CODE.agentResponseUnreadable,
          `the agent's response is larger than ${String(ANSWER_BYTES_MAX)} bytes`,
        );
      if (type !== STREAM_TYPES.items || !String(chunk).includes('\n')) continue;
      const lines = text.split('\n');
      text = lines.pop() ?? '';
      for (const line of lines) yield JSON.parse(line);
    }
    if (type !== STREAM_TYPES.items) yield resultOf(parse(text));
  }
  const error = response.trailers[ERROR_TRAILER];
  if (error !== undefined) throw faultFromReport(parse(Buffer.from(error, 'base64url').toString()));
}

function resultOf(document: Readonly<Record<string, unknown>>): unknown {
  if ('error' in document) throw faultFromReport(document['error']);
  if (!('result' in document))
    throw new Fault(ERROR_CODE.agentResponseUnreadable, "the agent's response has no result");
  return document['result'];
}

function connectionLost(error: unknown, { member }: Endpoint): Fault {
  if (isFault(error)) return error;
  return new Fault(ERROR_CODE.agentNotRunning, `the connection to ${member} was lost: ${messageOf(error)}`, {
    effect: 'Work that had started may still finish.',
    next: 'Check with `robonet status`, which uses another member if this one is down.',
  });
}

function localConnectionLost(error: unknown): Fault {
  return new Fault(ERROR_CODE.agentNotRunning, `the connection to the agent was lost: ${messageOf(error)}`, {
    cause: error,
    effect: "The request may have been partly applied. The agent's stored state is consistent.",
  });
}

function connectionFault(error: NodeJS.ErrnoException, path: string): Fault {
  switch (error.code) {
    case 'ENOENT':
      return notRunning(path, `there is no socket at ${path}`, error);
    case 'ECONNREFUSED':
      return notRunning(path, `nothing is listening on ${path} (left behind by a killed agent)`, error);
    case 'ECONNRESET':
    case 'EPIPE':
      return localConnectionLost(error);
    case 'EACCES':
    case 'EPERM':
      return new Fault(
        ERROR_CODE.socketAccessDenied,
        `user ${String(process.getuid?.() ?? 'unknown')} may not use ${path}`,
        {
          cause: error,
        },
      );
    default:
      return new Fault(ERROR_CODE.agentNotRunning, `the agent cannot be reached on ${path}: ${error.message}`, {
        cause: error,
      });
  }
}

/**
 * Returns the fault for an agent that is not running. It includes why the agent exited, if that is recorded, because
 * "start it" is useless advice on a full disk.
 */
function notRunning(path: string, what: string, cause: Error): Fault {
  if (process.platform !== 'linux')
    return new Fault(ERROR_CODE.agentNotRunning, 'no mesh is selected, and the agent runs only on Linux', {
      next: 'Run `provision --found NAME HOST` or `robonet context add HOST`.',
    });
  const end = lastEnd(dirname(path));
  if (end === undefined) return new Fault(ERROR_CODE.agentNotRunning, `the agent is not running: ${what}`, { cause });
  return new Fault(ERROR_CODE.agentNotRunning, `the agent is not running: ${endWords(end)}`, { cause, next: end.next });
}

function parse(text: string): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(text);
    if (typeof value === 'object' && value !== null) return { ...value };
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw new Fault(
    ERROR_CODE.agentResponseUnreadable,
    `the agent's response is not JSON (${String(text.length)} characters)`,
  );
}

function eventOf(line: Readonly<Record<string, unknown>>): EventRecord {
  const { v, type, ...event } = line;
  if (v !== 1 || type !== 'event')
    throw new Fault(
      ERROR_CODE.agentResponseUnreadable,
      `the event stream contains an unsupported document (type ${String(type)}, version ${String(v)})`,
    );
  return event as unknown as EventRecord; // written by our own agent from the same type
}
