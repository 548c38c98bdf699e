/** Calls to the server, with the token or the paired browser's login that they carry. */
import type { Failure, Message, Outcome, Pending } from '../panels/protocol.ts';
import {
  abortIfNodeFails,
  type Connection,
  connection,
  failOver,
  hello,
  isServedByMesh,
  refreshNodes,
} from './connection.ts';
import { loadKey, loginHeaders, signMessage } from './device.ts';
import { readSetting, writeSetting } from './settings.ts';

const TOKEN_KEY = 'robonet-token';
const LOGIN_ATTEMPTS = 2;
/** The read-only API paths. A request to such a path is repeated on another node if the first node fails. */
const REPEATABLE = ['page', 'icon', 'form', 'paired', 'recovery-keys'];

export class RequestError extends Error {
  /** The failure as the page shows it. */
  readonly notice: Message;
  /** The HTTP status, or 0 if the server did not respond. */
  readonly status: number;

  constructor(
    { message, next, effect = '', changedNothing, inTerminal, actions, link }: Failure['error'],
    status: number,
  ) {
    super(message);
    const advice = changedNothing === true ? next : `${effect} ${next}`.trim();
    this.notice = { tone: 'critical', text: message, next: advice, inTerminal, actions: actions ?? [], link };
    this.status = status;
  }
}

/** Stores the login token. `text` is the token or the whole address that `robonet ui` printed. */
export function saveToken(text: string): void {
  const inAddress = new URLSearchParams(text.trim().split('#').at(-1)).get('token');
  writeSetting(TOKEN_KEY, (inAddress ?? text).replace(/[^!-~]/g, ''));
}

/** Moves the token from the address bar to storage. A fragment is never sent to a server. */
export function takeTokenFromAddress(): void {
  if (!location.hash.startsWith('#token=')) return;
  saveToken(location.hash);
  history.replaceState(null, '', '#/');
}

export function noticeOf(error: unknown): Message {
  return error instanceof RequestError ? error.notice : { tone: 'critical', text: (error as Error).message, next: '' };
}

/**
 * Posts to an API path, and fails over to another node if the server does not respond. Sends a Blob as it is, and
 * anything else as JSON.
 */
export async function post<Result>(path: string, input: object, signal?: AbortSignal): Promise<Result> {
  const via = connection();
  try {
    return await postTo<Result>(via, path, input, signal);
  } catch (error) {
    if ((error as RequestError).status !== 0 || signal?.aborted === true) throw error;
    await failOver(via);
    if (via === connection() || !REPEATABLE.includes(path)) throw error;
    return postTo(connection(), path, input, signal);
  }
}

async function postTo<Result>(via: Connection, path: string, input: object, signal?: AbortSignal): Promise<Result> {
  const ended = new AbortController();
  const send = (): Promise<Response> =>
    fetch(`${via.base}api/${path}`, {
      method: 'POST',
      headers: via.login ?? { authorization: `Bearer ${readSetting(TOKEN_KEY)}` },
      body: input instanceof Blob ? input : JSON.stringify(input),
      signal: AbortSignal.any(signal ? [signal, ended.signal] : [ended.signal]),
    });
  let response: Response;
  let body: unknown;
  try {
    if (isServedByMesh()) void abortIfNodeFails(via, ended, REPEATABLE.includes(path));
    response = await send();
    for (let logins = 0; response.status === 401 && logins < LOGIN_ATTEMPTS && (await logIn(via)); logins += 1)
      response = await send();
    body = await response.json();
  } catch {
    const next = isServedByMesh()
      ? 'The page reconnects by itself. A change that had begun may still finish.'
      : 'Check that `robonet ui` is still running.';
    throw new RequestError({ message: 'the server does not answer', next }, 0);
  } finally {
    ended.abort();
  }
  if (!response.ok) throw new RequestError((body as Failure).error, response.status);
  refreshNodes();
  return body as Result;
}

/**
 * Starts an action, polls it to its end, and signs the requests that it makes. It does not fail over, because only the
 * node that began the job has its state.
 */
export async function runJob(path: string, input: object, onProgress?: (text: string) => void): Promise<Outcome> {
  const via = connection();
  let state = await postTo<Outcome | Pending>(via, path, input);
  while ('job' in state) {
    if (state.progress !== '') onProgress?.(state.progress);
    const signature = state.sign && (await signMessage(state.sign));
    state = await postTo<Outcome | Pending>(via, 'job', { job: state.job, signature });
  }
  return { ...state, url: state.url && via.base + state.url };
}

/**
 * Signs the node's challenge and stores the login on the connection. Returns false if the server uses a token instead,
 * or this browser has no key.
 */
async function logIn(via: Connection): Promise<boolean> {
  const { challenge } = await hello(via);
  if (challenge === null) return false;
  via.node = challenge.node;
  const key = await loadKey().catch(() => undefined);
  via.login = key && (await loginHeaders(key, challenge));
  return key !== undefined;
}
