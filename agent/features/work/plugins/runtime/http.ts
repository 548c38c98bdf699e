/** HTTP requests that the agent makes for a plugin. */
import type { Readable } from 'node:stream';
import * as z from 'zod';
import { sendOutgoing } from '#core/node/outgoing.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';

export const httpRequest = z.object({
  url: z.url({ protocol: /^https?$/, error: 'expected an http:// or https:// URL' }).max(4_096),
  method: z
    .string()
    .toUpperCase()
    .pipe(z.enum(['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE']))
    .default('GET'),
  // The excluded headers could address another site on the same server, or switch to another protocol.
  headers: z
    .record(
      z.string().regex(/^(?!(?:host|upgrade|content-length|transfer-encoding)$)[\w-]{1,64}$/i),
      z.string().max(4_096),
    )
    .default({}),
  body: z.string().max(LIMITS.payloadBytesMax).optional(),
});

/**
 * Returns whether a URL matches one of the `HOST[:PORT]` entries of a plugin's `http` permission. An entry without a
 * port allows the scheme's default port.
 */
export function isAllowed({ hostname, port, protocol }: URL, allowed: readonly string[]): boolean {
  return allowed.some((entry) => {
    const [host = '', allowedPort = ''] = entry.split(':');
    const isHost = host.startsWith('*.') ? hostname.endsWith(host.slice(1)) : hostname === host;
    return (
      isHost &&
      (allowedPort === '*' ||
        allowedPort === port ||
        (port === '' && allowedPort === (protocol === 'https:' ? '443' : '80')))
    );
  });
}

/**
 * Sends an HTTP request for a plugin, and returns the status, headers and body. A redirect is returned, not followed,
 * so that every request is checked against the permissions.
 */
export async function sendRequest(
  { url, method, headers, body }: z.infer<typeof httpRequest>,
  stopping: AbortSignal,
): Promise<unknown> {
  const timeout = AbortSignal.timeout(LIMITS.httpMsMax);
  try {
    const response = await sendOutgoing(new URL(url), {
      method,
      headers,
      body,
      signal: AbortSignal.any([stopping, timeout]),
    });
    return {
      status: response.statusCode,
      headers: response.headers,
      body: await readPayload(response, 'the response'),
    };
  } catch (error) {
    if (timeout.aborted) throw new Error('the request timed out', { cause: error });
    throw error;
  }
}

export async function readPayload(stream: Readable, what: string): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > LIMITS.payloadBytesMax)
      throw new Error(`${what} is larger than ${formatBytes(LIMITS.payloadBytesMax)}`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}
