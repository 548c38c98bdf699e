/** The proxy's ports 80 and 443 on loopback, with one certificate for the `secured` hosts. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { createSecureContext } from 'node:tls';
import { Pool } from '#agent/features/deploy/ingress/pool.ts';
import { WebServer } from '#agent/features/deploy/ingress/web-server.ts';
import { LOCAL_SCOPE } from '#agent/features/deploy/ingress/public/https.ts';
import { publicationOf } from '#agent/features/deploy/ingress/public/publication.ts';
import { constrainedAuthority, issueCertificate } from '#agent/platform/http/certificate.ts';

export async function listen(server): Promise<number> {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return server.address().port;
}

export const published = (name, http, spec = {}) =>
  publicationOf(name, spec, true, [{ node: 'n', state: 'healthy', detail: '', http }]);

export async function startWebServer(
  publications,
  secured,
  {
    kind = 'local',
    isLocal = true,
    isInternal = false,
    mayBeContainer = false,
    page,
    ownHosts,
    scope = LOCAL_SCOPE,
  } = {},
) {
  const authority = constrainedAuthority(scope);
  const pair = issueCertificate(authority.cert + authority.key, secured, Date.now());
  const choice = { kind, pair, isValid: true, context: createSecureContext(pair) };
  const networks = {
    hostOf: () => '127.0.0.1',
    nameOf: String,
    isLocal: () => isLocal,
    isInternal: () => isInternal,
    mayBeContainer: () => mayBeContainer,
  };
  const web = new WebServer({
    directory: {
      authority: ownHosts && new X509Certificate(authority.cert),
      page,
      ownHosts,
      isReserved: (host) => host === 'home.local',
    },
    certificates: { find: (host) => (secured.includes(host) ? choice : undefined) },
    networks,
    listeners: { has: () => true },
  });
  const pools = publications.map((each) => new Pool(each, networks));
  web.set(pools, 'n');
  const options = { allowHalfOpen: true, noDelay: true };
  return {
    pools,
    pair,
    ca: authority.cert,
    http: await listen(createServer(options, (socket) => web.acceptHttp(socket))),
    https: await listen(createServer(options, (socket) => web.acceptHttps(socket))),
    close: () => web.close(),
  };
}
