/** Downloads a file from a server outside the mesh. */
import type { IncomingMessage } from 'node:http';
import { formatBytes } from '#core/terminal/size.ts';
import { type OutgoingRequest, sendOutgoing } from './outgoing.ts';

const REDIRECTS_MAX = 5;
export const PARTIAL_CONTENT = 206;

/** Sends a GET request and returns the successful response. Follows redirects, but not from HTTPS to HTTP. */
export async function download(
  url: URL,
  request: Pick<OutgoingRequest, 'headers' | 'idleMs' | 'signal'>,
  redirects = 0,
): Promise<IncomingMessage> {
  const response = await sendOutgoing(url, { method: 'GET', ...request });
  const { statusCode, headers } = response;
  const isRequestedRange = statusCode === PARTIAL_CONTENT && request.headers?.range !== undefined;
  if (statusCode === 200 || isRequestedRange) return response;
  response.destroy();
  if (headers.location === undefined || redirects === REDIRECTS_MAX)
    throw new Error(`the server answered with status ${statusCode}`);
  const next = new URL(headers.location, url);
  if (next.protocol !== 'https:' && next.protocol !== url.protocol)
    throw new Error('it redirects to an insecure address');
  return download(next, request, redirects + 1);
}

export async function* limitSize(chunks: AsyncIterable<Uint8Array>, bytesMax: number): AsyncIterable<Uint8Array> {
  let length = 0;
  for await (const chunk of chunks) {
    length += chunk.length;
    if (length > bytesMax) throw new Error(`it is larger than ${formatBytes(bytesMax)}`);
    yield chunk;
  }
}
