/** One HTTP request to a receiver or a heartbeat URL. */
import { systemClock } from '#agent/platform/time/clock.ts';
import { retryAfterMsOf } from '#core/node/retry-after.ts';
import type { IncomingMessage } from 'node:http';
import { type OutgoingRequest, sendOutgoing } from '#core/node/outgoing.ts';
import { SECOND } from '#core/time/time.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';
import { Refusal } from './refusal.ts';

const BODY_CHARACTERS_MAX = 2000;

/**
 * Sends an HTTP request, and throws unless the status is 2xx. With `isApi`, an HTML response is a failure too, because
 * it comes from a login portal or a wrong address.
 */
export async function sendHttp(
  url: URL,
  request: OutgoingRequest,
  { isApi = false }: { readonly isApi?: boolean } = {},
): Promise<void> {
  const timeout = AbortSignal.timeout(LIMITS.deliveryTimeoutMs);
  try {
    const response = await sendOutgoing(url, { ...request, signal: AbortSignal.any([request.signal, timeout]) });
    const { statusCode = 0, statusMessage = '', headers } = response;
    if (statusCode >= 200 && statusCode <= 299) {
      if (isApi && /^\s*</.test(await startOf(response)))
        throw new Refusal('a web page answered instead of the service; check the address');
      return void response.destroy();
    }
    const { reason, retryAfter } = explanationIn(await startOf(response));
    const waitMs = retryAfterMsOf(headers, systemClock.wall()) ?? Number(retryAfter) * SECOND;
    const hint = statusCode >= 300 && statusCode <= 399 ? 'redirects are not followed; use the final address' : reason;
    throw new Refusal(
      `HTTP ${String(statusCode)} ${statusMessage}${hint === '' ? '' : `: ${hint}`}`,
      waitMs > 0 ? waitMs : 0,
    );
  } catch (error) {
    throw timeout.aborted ? new Error('no answer in time') : error;
  }
}

async function startOf(response: IncomingMessage): Promise<string> {
  let text = '';
  for await (const part of response.setEncoding('utf8') as AsyncIterable<string>) {
    text += part;
    if (text.length > BODY_CHARACTERS_MAX) break;
  }
  return text;
}

/**
 * Extracts the reason and the retry delay from an error response. Slack sends one word, and the other services JSON.
 * Any other body is ignored, because it may repeat the request's token.
 */
function explanationIn(body: string): { readonly reason: string; readonly retryAfter?: unknown } {
  try {
    const fields = JSON.parse(body) as Record<string, unknown> & {
      readonly parameters?: { readonly retry_after?: unknown };
    };
    const reason = [fields['description'], fields['errorDescription'], fields['message'], fields['error']].find(
      (value) => typeof value === 'string',
    );
    return { reason: reason ?? '', retryAfter: fields['retry_after'] ?? fields.parameters?.retry_after };
  } catch {
    return { reason: /^[a-z_]{1,64}$/.test(body) ? body : '' };
  }
}
