/** Ports 80 and 443: chooses the certificate and the backend by host name, and redirects to HTTPS. */
import { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { createServer, type Server } from 'node:tls';
import { TRUST_PATH } from './public/https.ts';
import { hostsOf, HTTP_PORT, HTTPS_PORT, type Publication } from './public/publication.ts';
import type { Certificates } from './certificates.ts';
import type { Directory } from './directory.ts';
import { isSecure, type Request, type Response, sendText } from './http-messages.ts';
import { HttpProxy, type Site } from './http-proxy.ts';
import type { Listeners } from './listeners.ts';
import type { Networks } from './networks.ts';
import type { Pool } from './pool.ts';
import { clientOf, forwardTcp } from './port-proxy.ts';
import { peekServerName } from './server-name.ts';
import { CERTIFICATE_PATH, TRUST_PAGE } from './trust-page.ts';

export interface WebParts {
  readonly directory: Pick<Directory, 'authority' | 'page' | 'isReserved'>;
  readonly certificates: Pick<Certificates, 'find'>;
  readonly networks: Pick<Networks, 'isLocal' | 'isInternal' | 'mayBeContainer'>;
  readonly listeners: Pick<Listeners, 'has'>;
}

export class WebServer {
  readonly #parts: WebParts;
  readonly #proxy: HttpProxy;
  readonly #tls: Server;
  #sites = new Map<string, Site>();
  /** By port: the service that publishes port 80 or 443 itself. It gets the hosts that no name has. */
  #defaults = new Map<number, Required<Site> | undefined>();

  constructor(parts: WebParts) {
    this.#parts = parts;
    this.#proxy = new HttpProxy({
      find: (host) => {
        const site = this.#sites.get(host);
        return site?.pool.publication.hasHttp === false
          ? siteOn(site.pool, HTTP_PORT)
          : (site ?? this.#defaultFor(host, HTTP_PORT));
      },
      intercept: (host, request, response) => this.#intercept(host, request, response),
    });
    this.#tls = createServer(
      {
        handshakeTimeout: 30_000,
        SNICallback: (host, done) => done(null, parts.certificates.find(host.toLowerCase())?.context),
        ALPNCallback: ({ servername, protocols }) => {
          const isPage = this.#sites.get(servername)?.pool.publication.isPage === true;
          return [...(isPage ? [] : ['h2']), 'http/1.1', 'http/1.0'].find((each) => protocols.includes(each));
        },
      },
      (socket) => this.#proxy.accept(socket),
    ).on('tlsClientError', (_error, socket) => socket.destroy());
  }

  set(pools: readonly Pool[], self: string): void {
    this.#sites = new Map();
    // Of two names with one host, the earlier wins.
    for (const pool of pools.toReversed())
      for (const host of [...hostsOf(pool.publication), pool.publication.address ?? []].flat())
        this.#sites.set(host, { pool });
    const runsHere = ({ publication }: Pool): number => Number(publication.backends.some(({ node }) => node === self));
    const nearestFirst = pools.toSorted((a, b) => runsHere(b) - runsHere(a));
    this.#defaults = new Map(
      [HTTP_PORT, HTTPS_PORT].map((port) => [port, nearestFirst.map((pool) => siteOn(pool, port)).find(Boolean)]),
    );
  }

  acceptHttp(socket: Socket): void {
    this.#proxy.accept(socket);
  }

  /** A service that publishes port 443 ends TLS itself, for the hosts that the mesh has no certificate for. */
  acceptHttps(socket: Socket): void {
    if (this.#defaults.get(HTTPS_PORT) === undefined) return void this.#tls.emit('connection', socket);
    peekServerName(socket, (host) => {
      const named = this.#sites.get(host);
      const site = named === undefined ? this.#defaultFor(host, HTTPS_PORT) : siteOn(named.pool, HTTPS_PORT);
      if (site === undefined || this.#parts.certificates.find(host) !== undefined) this.#tls.emit('connection', socket);
      else forwardTcp(site.pool, site.port, socket);
    });
  }

  close(): void {
    this.#proxy.close();
  }

  #defaultFor(host: string, port: number): Required<Site> | undefined {
    return this.#parts.directory.isReserved(host) ? undefined : this.#defaults.get(port);
  }

  #intercept(host: string, request: Request, response: Response): boolean {
    const { directory } = this.#parts;
    const { url = '' } = request;
    if ((url === TRUST_PATH || url === CERTIFICATE_PATH) && this.#serveAuthority(request, response)) return true;
    const pool = this.#sites.get(host)?.pool;
    if (pool === undefined) return false;
    const redirects = !isSecure(request) && this.#redirects(host, pool.publication, request);
    if (!redirects && pool.publication.isPage !== true) return false;
    if (!pool.admits(clientOf(request.socket))) return false;
    if (redirects) {
      const location = `https://${host}${url.replace(/^(?:\*|[^/]*:\/\/[^/?]*)/, '')}`;
      sendText(response, 308, `use ${location}`, ['Location', location]);
    } else if (response instanceof ServerResponse) directory.page?.handle?.(response.req, response);
    // A browser shares one HTTP/2 connection among the hosts of a wildcard. This status makes it open another.
    else sendText(response, 421, 'open a new connection for this host');
    return true;
  }

  #serveAuthority(request: Request, response: Response): boolean {
    const { authority } = this.#parts.directory;
    if (authority === undefined || !this.#parts.networks.isLocal(clientOf(request.socket))) return false;
    // Safari installs this type. Android hands it to an installer that refuses authorities, instead of saving it.
    const isAndroid = request.headers['user-agent']?.includes('Android') === true;
    const type = isAndroid ? 'application/octet-stream' : 'application/x-x509-ca-cert';
    if (request.url === TRUST_PATH) sendText(response, 200, TRUST_PAGE, ['Content-Type', 'text/html; charset=utf-8']);
    else sendText(response, 200, authority.toString().trimEnd(), ['Content-Type', type]);
    return true;
  }

  #redirects(host: string, { isPage, redirect }: Publication, { socket, headers }: Request): boolean {
    const { certificates, listeners, networks } = this.#parts;
    if (isPage === true) return true;
    const found = certificates.find(host);
    if (found?.isValid !== true || redirect === false || !listeners.has(HTTPS_PORT, 'tcp')) return false;
    if (found.kind === 'domain' || redirect === true) return true;
    // Containers do not trust a private authority.
    if (networks.isInternal(clientOf(socket))) return false;
    if (headers.accept?.includes('text/html') === true) return true;
    // Programs that use HTTP beside a name's own certificate keep working.
    return found.kind === 'local' && !networks.mayBeContainer(clientOf(socket));
  }
}

function siteOn(pool: Pool, published: number): Required<Site> | undefined {
  const found = pool.publication.ports.find(({ port, protocol }) => port === published && protocol === 'tcp');
  return found && { pool, port: found.target };
}
