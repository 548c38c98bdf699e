/** The checks that every request passes before an endpoint sees it. */
import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';

export interface Refusal {
  readonly status: 401 | 403 | 413 | 500;
  readonly message: string;
}

export function newToken(): string {
  return randomBytes(24).toString('base64url');
}

export function bearerOf({ authorization = '' }: IncomingHttpHeaders): string | undefined {
  return /^Bearer +(\S+)$/i.exec(authorization)?.[1];
}

/** Whether the request carries this bearer token. The comparison takes constant time. */
export function hasToken(headers: IncomingHttpHeaders, token: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  const given = bearerOf(headers);
  return given !== undefined && timingSafeEqual(digest(given), digest(token));
}

/**
 * Stops DNS rebinding and requests from other sites' pages. An IP address cannot be rebound, so any is accepted.
 * Ports are not compared with the listener's, so that SSH tunnels work.
 */
export function checkHostAndOrigin(
  { host = '', origin }: IncomingHttpHeaders,
  names: readonly string[],
): Refusal | undefined {
  const [, ipv6, plain] = /^(?:\[([\da-f:.]+)\]|([\w.-]+?)\.?)(?::\d{1,5})?$/.exec(host.toLowerCase()) ?? [];
  const name = ipv6 ?? plain;
  if (name === undefined) return { status: 403, message: 'the Host header is missing or malformed' };
  if (isIP(name) === 0 && !names.includes(name) && !name.endsWith('.localhost'))
    return {
      status: 403,
      message: `this server does not answer to ${name}; use its IP address, or start it with --allow-host ${name}`,
    };
  if (origin !== undefined && origin.toLowerCase().replace(/^https?:\/\//, '') !== host.toLowerCase())
    return { status: 403, message: 'requests from pages of another origin are refused' };
  return undefined;
}
