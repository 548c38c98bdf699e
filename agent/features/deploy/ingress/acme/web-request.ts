/** One request to an ACME server or a DNS provider. */
import { systemClock } from '#agent/platform/time/clock.ts';
import { retryAfterMsOf } from '#core/node/retry-after.ts';
import type { IncomingHttpHeaders } from 'node:http';
import { jsonOf } from '#core/bytes/json.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { sendOutgoing } from '#core/node/outgoing.ts';
import { SECOND } from '#core/time/time.ts';

const REQUEST_MS_MAX = 30 * SECOND;
const RESPONSE_BYTES_MAX = 1024 * 1024;

export interface WebRequest {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly json?: unknown;
  readonly ca?: string | undefined;
  readonly signal: AbortSignal;
}

export interface WebResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
  /** The parsed body, or undefined if the body is not JSON. */
  readonly json: unknown;
}

/** Sends one HTTP request. Errors name only the host, because a URL may hold a token. */
export async function webRequest(
  url: string,
  { method = 'GET', headers, json, ca, signal }: WebRequest,
): Promise<WebResponse> {
  const { host } = new URL(url);
  const timeout = AbortSignal.timeout(REQUEST_MS_MAX);
  try {
    const response = await sendOutgoing(new URL(url), {
      method,
      ca,
      body: json === undefined ? undefined : JSON.stringify(json),
      signal: AbortSignal.any([signal, timeout]),
      headers: {
        'user-agent': 'roboNet',
        ...(json !== undefined && { 'content-type': 'application/json' }),
        ...headers,
      },
    });
    let text = '';
    for await (const part of response.setEncoding('utf8')) {
      text += part as string;
      if (text.length > RESPONSE_BYTES_MAX) throw new Error('its response is too long');
    }
    return { status: response.statusCode ?? 0, headers: response.headers, text, json: jsonOf(text) };
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    const hint = ['CERT_NOT_YET_VALID', 'CERT_HAS_EXPIRED'].includes(code) ? "; check this node's clock" : '';
    const why = timeout.aborted ? 'it did not answer in time' : messageOf(error) || code;
    throw new Error(`${host} cannot be reached: ${why}${hint}`, { cause: error });
  }
}

/** Returns the delay that `Retry-After` requests, in milliseconds, or 0. */
export function retryAfterOf({ headers }: WebResponse): number {
  return retryAfterMsOf(headers, systemClock.wall()) ?? 0;
}
