/** Calls to the server, and the token or device login that they carry. */
import type { Failure, Hello, Message, Outcome, Pending } from '../panels/protocol.ts';
import { loadKey, loginHeaders, signMessage } from './device.ts';

const TOKEN_KEY = 'robonet-token';
const PROBE_AFTER_MS = 2_500;
const PROBE_MS_MAX = 4_000;
const PROBE_FAILURES_MAX = 3;
const LOGIN_ATTEMPTS = 2;

/** The node that gave the last challenge. Undefined under `robonet ui`. */
let node: string | undefined;
let deviceHeaders: Record<string, string> | undefined;

export const isServedByMesh = (): boolean => node !== undefined;
export const pause = (ms: number): Promise<void> => new Promise((resolve) => void setTimeout(resolve, ms));

export class RequestError extends Error {
  readonly next: string;
  /** 0 if the server did not answer. */
  readonly status: number;

  constructor({ message, next }: Failure['error'], status: number) {
    super(message);
    this.next = next;
    this.status = status;
  }
}

/** Accepts the token or the whole printed address. */
export function saveToken(text: string): void {
  const inAddress = new URLSearchParams(text.trim().split('#').at(-1)).get('token');
  localStorage.setItem(TOKEN_KEY, (inAddress ?? text).replace(/[^!-~]/g, ''));
}

/** Moves the token from the address bar to storage. A fragment is never sent to a server. */
export function takeTokenFromAddress(): void {
  if (!location.hash.startsWith('#token=')) return;
  saveToken(location.hash);
  history.replaceState(null, '', '#/');
}

export function noticeOf(error: unknown): Message {
  return { tone: 'critical', text: (error as Error).message, next: error instanceof RequestError ? error.next : '' };
}

/** Sends a Blob as it is, and anything else as JSON. */
export async function post<Result>(path: string, input: object, signal?: AbortSignal): Promise<Result> {
  const ended = new AbortController();
  const send = (): Promise<Response> =>
    fetch(`api/${path}`, {
      method: 'POST',
      headers: deviceHeaders ?? { authorization: `Bearer ${localStorage.getItem(TOKEN_KEY) ?? ''}` },
      body: input instanceof Blob ? input : JSON.stringify(input),
      signal: AbortSignal.any(signal ? [signal, ended.signal] : [ended.signal]),
    });
  let response: Response;
  let body: unknown;
  try {
    if (isServedByMesh()) void abortIfNodeFails(ended);
    response = await send();
    for (let logins = 0; response.status === 401 && logins < LOGIN_ATTEMPTS && (await logIn()); logins += 1)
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
  return body as Result;
}

/** Follows an action to its end, and signs the requests that it makes. */
export async function runJob(path: string, input: object, onProgress?: (text: string) => void): Promise<Outcome> {
  let state = await post<Outcome | Pending>(path, input);
  while ('job' in state) {
    if (state.progress !== '') onProgress?.(state.progress);
    const signature = state.sign && (await signMessage(state.sign));
    state = await post<Outcome | Pending>('job', { job: state.job, signature });
  }
  return state;
}

async function hello(): Promise<Hello> {
  const response = await fetch('api/hello', { cache: 'no-store', signal: AbortSignal.timeout(PROBE_MS_MAX) });
  return (await response.json()) as Hello;
}

/** False if the server takes a token, or this browser has no key. */
async function logIn(): Promise<boolean> {
  const { challenge } = await hello();
  if (challenge === null) return false;
  node = challenge.node;
  const key = await loadKey();
  deviceHeaders = key && (await loginHeaders(key, challenge));
  return key !== undefined;
}

/** A node that loses power closes no connection, so a request to it would wait for minutes. */
async function abortIfNodeFails(request: AbortController): Promise<void> {
  await pause(PROBE_AFTER_MS);
  const asked = node;
  for (let failures = 0; !request.signal.aborted;) {
    const answering = (await hello().catch(() => undefined))?.challenge?.node;
    failures = answering === undefined ? failures + 1 : 0;
    const hasMoved = answering !== undefined && answering !== asked;
    if (hasMoved || failures === PROBE_FAILURES_MAX) request.abort();
    await pause(1_000);
  }
}
