/**
 * Determines the host that a request is for (RFC 9112, 3.2), so that the proxy and the backend cannot read different
 * hosts. Pure.
 */

/** A name or an IP address, and an optional port. */
const AUTHORITY = /^(\[[\da-f:.]+\]|[\w.~-]*)(?::\d*)?$/;
const ABSOLUTE_TARGET = /^[a-z][a-z\d+.-]*:\/\/([^/?]*)/i;

/**
 * Returns the request's host in lower case, without port and final dot. Returns an empty string if the request names no
 * host, as HTTP/1.0 allows, and undefined if it has several Host fields, an invalid Host field, or a target with
 * another host.
 */
export function hostOf(target: string, rawHeaders: readonly string[]): string | undefined {
  const fields = rawHeaders.filter((_, at) => at % 2 === 1 && rawHeaders[at - 1]?.toLowerCase() === 'host');
  if (fields.length > 1) return undefined;
  const host = nameOf(fields[0] ?? '');
  if (target.startsWith('/') || target === '*') return host;
  const authority = ABSOLUTE_TARGET.exec(target)?.[1];
  return authority !== undefined && nameOf(authority) === host ? host : undefined;
}

function nameOf(authority: string): string | undefined {
  return AUTHORITY.exec(authority.toLowerCase())?.[1]?.replace(/\.$/, '');
}
