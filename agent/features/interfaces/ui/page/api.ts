/** Calls to the server, and the token that they carry. */
import type { Failure } from '../panels/protocol.ts';

const TOKEN_KEY = 'robonet-token';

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

export async function post<Result>(path: string, input: object, signal: AbortSignal | null = null): Promise<Result> {
  const headers = {
    'content-type': 'application/json',
    authorization: `Bearer ${localStorage.getItem(TOKEN_KEY) ?? ''}`,
  };
  let response: Response;
  let body: unknown;
  try {
    response = await fetch(`api/${path}`, { method: 'POST', headers, body: JSON.stringify(input), signal });
    body = await response.json();
  } catch {
    throw new RequestError(
      { message: 'the server does not answer', next: 'Check that `robonet ui` is still running.' },
      0,
    );
  }
  if (!response.ok) throw new RequestError((body as Failure).error, response.status);
  return body as Result;
}
