/**
 * Parses host targets: `name`, `address`, `user@host`, `user@host:port`, `user@[v6]:port`. Anything else is refused before it reaches a resolver, a file or a
 * command line. Names from mDNS are checked the same way.
 */
import { isIPv6 } from 'node:net';

/** A parsed `user@host:port`. The user and the port are null if they were not given. */
export interface HostTarget {
  readonly host: string;
  readonly user: string | null;
  readonly port: number | null;
  readonly identityFiles?: readonly string[];
  /** Extra SSH options, each as `Keyword=value` for `ssh -o`. */
  readonly sshOptions?: readonly string[];
}

/** Why a text cannot be a host name or address; null when it can. */
export function nameProblem(text: string): string | null {
  if (text === '') return 'is empty';
  if (text.length > 253) return `has ${text.length} characters; the limit is 253`;
  if (isIPv6(text.replace(/%[A-Za-z0-9_.-]+$/, ''))) return null;
  if (text.startsWith('-')) return 'begins with "-"';
  if (!/^[A-Za-z0-9_.-]+$/.test(text)) return 'contains a character that is not allowed in a host name';
  return null;
}

/** Why a text cannot be a user name; null when it can. */
export function userProblem(text: string): string | null {
  return /^[A-Za-z0-9_.][A-Za-z0-9_.@\\-]{0,63}\$?$/.test(text) ? null : 'is not a user name';
}

/** Parses `[user@]host[:port]`. For invalid text, returns the problem as a sentence fragment. */
export function parseHostTarget(
  text: string,
): { readonly kind: 'target'; readonly target: HostTarget } | { readonly kind: 'problem'; readonly why: string } {
  const at = text.lastIndexOf('@');
  const user = at < 0 ? null : text.slice(0, at);
  const rest = at < 0 ? text : text.slice(at + 1);
  const bracketed = /^\[([^\]]+)\](?::(\d{1,5}))?$/.exec(rest);
  const plain = /^([^:[\]]+)(?::(\d{1,5}))?$/.exec(rest);
  const host = bracketed?.[1] ?? plain?.[1] ?? (isIPv6(rest.replace(/%.*$/, '')) ? rest : null);
  const portText = bracketed?.[2] ?? plain?.[2];
  if (host === null) return { kind: 'problem', why: `"${text}" is not host, user@host or user@host:port` };
  const why = nameProblem(host);
  if (why !== null) return { kind: 'problem', why: `the host in "${text}" ${why}` };
  if (user !== null && userProblem(user) !== null)
    return { kind: 'problem', why: `the user in "${text}" ${userProblem(user) ?? ''}` };
  const port = portText === undefined ? null : Number(portText);
  if (port !== null && (port < 1 || port > 65_535))
    return { kind: 'problem', why: `the port in "${text}" is not between 1 and 65535` };
  return { kind: 'target', target: { host, user, port } };
}

/** The inverse of `parseHostTarget`. */
export function formatHostTarget({ host, user, port }: HostTarget): string {
  const address = port === null ? host : `${host.includes(':') ? `[${host}]` : host}:${port}`;
  return user === null ? address : `${user}@${address}`;
}
