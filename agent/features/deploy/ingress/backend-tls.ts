/** HTTPS to an app whose HTTP port only redirects there, whatever `X-Forwarded-Proto` says. */
import { connect, isIP, type Socket, type TcpNetConnectOpts } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { Duplex } from 'node:stream';
import { HTTPS_PORT, type Publication } from './public/publication.ts';
import { fieldsOf, isSecure, type Request } from './http-messages.ts';
import type { Target } from './pool.ts';
import { limitConnect } from './port-proxy.ts';
import { hostOf } from './request-host.ts';
import type { ResponsePart } from './response-parser.ts';

const REDIRECTS = new Set([301, 302, 307, 308]);

export const tlsPortOf = ({ ports }: Publication): number | undefined =>
  ports.find(({ port, protocol }) => port === HTTPS_PORT && protocol === 'tcp')?.target;

export function secureUrlOf(request: Request): string {
  const { url = '' } = request;
  return `https://${hostOf(url, fieldsOf(request)) ?? ''}${url}`;
}

/**
 * Whether the response redirects an HTTPS request to its own URL. A redirect that sets a cookie is no loop, because the
 * next request differs.
 */
export function isRedirectLoop(request: Request, { head }: ResponsePart): boolean {
  if (head === undefined || !REDIRECTS.has(head.statusCode) || !isSecure(request)) return false;
  const { rawHeaders } = head;
  const field = (name: string): string | undefined =>
    rawHeaders.find((_value, index) => index % 2 === 1 && rawHeaders[index - 1]?.toLowerCase() === name);
  const asked = URL.parse(secureUrlOf(request));
  return asked !== null && URL.parse(field('location') ?? '')?.href === asked.href && field('set-cookie') === undefined;
}

/**
 * Connects to a backend, with TLS if the target has a `serverName`. Another node's proxy is verified. An app's own
 * certificate, usually self-signed, is not.
 */
export function connectBackend(
  { host, http: port = 80, serverName, ca }: Pick<Target, 'host' | 'http' | 'serverName' | 'ca'>,
  options: Pick<TcpNetConnectOpts, 'onread' | 'timeout'> = {},
): Socket {
  const plain = { ...options, host, port };
  // The chain of a public authority ends before its root.
  const trust = ca === undefined ? { rejectUnauthorized: false } : { ca, allowPartialTrustChain: true };
  const socket: Socket =
    serverName === undefined
      ? connect(plain)
      : connectTls({ ...plain, servername: isIP(serverName) === 0 ? serverName : '', ...trust });
  limitConnect(socket);
  return socket;
}

/** Connects to a backend through its node's agent. Returns undefined if the target has no tunnel. */
export function tunnelToBackend({ tunnel, http: port = 80, serverName }: Target): Duplex | undefined {
  const connection = tunnel?.(port, serverName);
  if (connection !== undefined) limitConnect(connection);
  return connection;
}
