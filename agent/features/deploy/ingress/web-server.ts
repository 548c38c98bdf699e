/** Ports 80 and 443: chooses the certificate and the backend by host name, and redirects to HTTPS. */
import { ServerResponse } from 'node:http';
import { isIP, type Socket } from 'node:net';
import { createServer, type Server } from 'node:tls';
import { TRUST_PATH } from './public/https.ts';
import { SETUP_HOST } from './public/page-hosts.ts';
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
import { ADDRESS_CERTIFICATE_PATH, CERTIFICATE_PATH, type PageEntry, ENTRY_PATH, TRUST_PAGE } from './trust-page.ts';

export interface WebParts {
  readonly directory: Pick<Directory, 'authority' | 'page' | 'ownHosts' | 'isReserved'>;
  readonly certificates: Pick<Certificates, 'find' | 'authorityForAddresses'>;
  readonly networks: Pick<Networks, 'isLocal' | 'isInternal' | 'mayBeContainer'>;
  readonly listeners: Pick<Listeners, 'has'>;
}

const HANDSHAKE_MS_MAX = 30_000;
const HTML_FIELDS = ['Content-Type', 'text/html; charset=utf-8', 'X-Frame-Options', 'DENY'];

const ownAddressOf = ({ localAddress = '' }: Socket): string => localAddress.replace(/^::ffff:/, '');

export class WebServer {
  readonly #parts: WebParts;
  readonly #proxy: HttpProxy;
  readonly #tls: Server;
  /**
   * The TLS servers for connections to an IP address, by certificate. Such a client sends no server name, so `#tls`
   * could not choose a certificate.
   */
  readonly #addressServers = new WeakMap<object, Server>();
  /**
   * The TLS connections made to an IP address. They never reach an app, even when the web page is off, because a paired
   * browser stores its key under that origin.
   */
  readonly #addressSockets = new WeakSet<object>();
  #sites = new Map<string, Site>();
  /**
   * The service that publishes port 80 or 443 itself, by port. It receives the requests for hosts that match no
   * published name.
   */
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
      caOf: (host) => parts.certificates.find(host)?.ca,
      intercept: (host, request, response) => this.#intercept(host, request, response),
    });
    this.#tls = createServer(
      {
        handshakeTimeout: HANDSHAKE_MS_MAX,
        SNICallback: (host, done) => done(null, parts.certificates.find(host.toLowerCase())?.context),
        ALPNCallback: ({ servername, protocols }) => {
          const isPage = this.#isDirect(servername) || this.#sites.get(servername)?.pool.publication.isPage === true;
          return [...(isPage ? [] : ['h2']), 'http/1.1', 'http/1.0'].find((each) => protocols.includes(each));
        },
      },
      (socket) => this.#proxy.accept(socket),
    ).on('tlsClientError', (_error, socket) => socket.destroy());
  }

  set(pools: readonly Pool[], self: string): void {
    this.#sites = new Map();
    // If two names have the same host, the earlier name wins.
    for (const pool of pools.toReversed())
      for (const host of hostsOf(pool.publication)) this.#sites.set(host, { pool });
    // A shared address leads to the service that publishes port 80, or else to one with a web page.
    const claimOf = (pool: Pool): number =>
      2 * Number(siteOn(pool, HTTP_PORT) !== undefined) + Number(pool.publication.hasHttp);
    for (const pool of pools.toSorted((a, b) => claimOf(b) - claimOf(a)).toReversed())
      if (pool.publication.address !== undefined) this.#sites.set(pool.publication.address, { pool });
    const runsHere = ({ publication }: Pool): number => Number(publication.backends.some(({ node }) => node === self));
    const nearestFirst = pools.toSorted((a, b) => runsHere(b) - runsHere(a));
    this.#defaults = new Map(
      [HTTP_PORT, HTTPS_PORT].map((port) => [port, nearestFirst.map((pool) => siteOn(pool, port)).find(Boolean)]),
    );
  }

  acceptHttp(socket: Socket): void {
    this.#proxy.accept(socket);
  }

  /**
   * Accepts a connection on port 443. A service that publishes port 443 terminates TLS itself, for the hosts that the
   * mesh has no certificate for.
   */
  acceptHttps(socket: Socket): void {
    if (this.#defaults.get(HTTPS_PORT) === undefined) return this.#endTls(socket);
    peekServerName(socket, (host) => {
      const named = this.#sites.get(host);
      const site = named === undefined ? this.#defaultFor(host, HTTPS_PORT) : siteOn(named.pool, HTTPS_PORT);
      if (site === undefined || this.#hasCertificate(host)) this.#tls.emit('connection', socket);
      else forwardTcp(site.pool, site.port, socket);
    });
  }

  close(): void {
    this.#proxy.close();
  }

  #endTls(socket: Socket): void {
    const address = ownAddressOf(socket);
    const pair = this.#isDirect(address) ? this.#parts.certificates.find(address)?.pair : undefined;
    if (pair === undefined) return void this.#tls.emit('connection', socket);
    const server =
      this.#addressServers.get(pair) ??
      createServer({ ...pair, handshakeTimeout: HANDSHAKE_MS_MAX }, (secured) => {
        this.#addressSockets.add(secured);
        this.#proxy.accept(secured);
      }).on('tlsClientError', (_error, failed) => failed.destroy());
    this.#addressServers.set(pair, server);
    peekServerName(socket, (host) => (host === '' ? server : this.#tls).emit('connection', socket));
  }

  /**
   * True if the mesh serves this host and has a certificate for it. The machine's own host names do not count, so they
   * stay with an app that publishes port 443.
   */
  #hasCertificate(host: string): boolean {
    return (this.#sites.has(host) || this.#isDirect(host)) && this.#parts.certificates.find(host) !== undefined;
  }

  #isDirect(host: string): boolean {
    const { ownHosts } = this.#parts.directory;
    return ownHosts !== undefined && (host === ownHosts.direct || ownHosts.addresses.includes(host));
  }

  /**
   * True if a person may have typed this host to reach the web page. The domain after a machine's name is ignored,
   * because routers add their own.
   */
  #leadsToPage(host: string): boolean {
    const { directory, certificates } = this.#parts;
    const site = this.#sites.get(host);
    if (directory.ownHosts === undefined) return false;
    if (site !== undefined) return site.pool.publication.isPage === true && certificates.find(host)?.kind !== 'domain';
    if (host === SETUP_HOST) return true;
    const isAddress = isIP(host.replace(/^\[|\]$/g, '')) !== 0;
    const isMachine = directory.ownHosts.machine.includes(`${host.replace(/\..*/, '')}.local`);
    return (isAddress || isMachine) && this.#defaults.get(HTTP_PORT) === undefined;
  }

  #defaultFor(host: string, port: number): Required<Site> | undefined {
    return this.#parts.directory.isReserved(host) ? undefined : this.#defaults.get(port);
  }

  #intercept(host: string, request: Request, response: Response): boolean {
    const { url = '' } = request;
    if (url.startsWith(TRUST_PATH) && this.#serveAuthority(url, request, response)) return true;
    if (isSecure(request) && (this.#isDirect(host) || this.#addressSockets.has(request.socket))) {
      this.#servePage(request, response);
      return true;
    }
    if (url === '/' && this.#leadsToPage(host) && this.#serveEntry(host, request, response)) return true;
    if (this.#awaitsApp(host, request.socket)) {
      sendText(response, 503, 'nothing serves HTTP at this address now', ['Retry-After', '5']);
      return true;
    }
    const pool = this.#sites.get(host)?.pool;
    if (pool === undefined) return false;
    const redirects = !isSecure(request) && this.#redirects(host, pool.publication, request);
    if (!redirects && pool.publication.isPage !== true) return false;
    if (!pool.admits(clientOf(request.socket))) return false;
    if (redirects) {
      const location = `https://${host}${url.replace(/^(?:\*|[^/]*:\/\/[^/?]*)/, '')}`;
      sendText(response, 308, `use ${location}`, ['Location', location]);
    } else this.#servePage(request, response);
    return true;
  }

  /**
   * Whether a request to a floating address has no site here. An app with its node's own port 80 may be on its way to
   * that address, and a client may cache a 404.
   */
  #awaitsApp(host: string, socket: Socket): boolean {
    const pool = this.#sites.get(host)?.pool;
    if (pool === undefined)
      return this.#sites.has(ownAddressOf(socket)) && this.#defaultFor(host, HTTP_PORT) === undefined;
    return host === pool.publication.address && !pool.publication.hasHttp && siteOn(pool, HTTP_PORT) === undefined;
  }

  #servePage(request: Request, response: Response): void {
    const { directory, networks } = this.#parts;
    const handle = directory.page?.handle;
    if (!networks.isLocal(clientOf(request.socket)))
      sendText(response, 403, 'the page is served only to local networks');
    else if (handle === undefined) sendText(response, 404, 'the page is off');
    else if (response instanceof ServerResponse) handle(response.req, response);
    // A browser shares one HTTP/2 connection among the hosts of a wildcard. This status makes it open another.
    else sendText(response, 421, 'open a new connection for this host');
  }

  /**
   * Serves the setup page or the trust page for `/`, and returns whether it did. A redirect to HTTPS would show a new
   * browser a certificate warning.
   */
  #serveEntry(host: string, request: Request, response: Response): boolean {
    const { directory, networks } = this.#parts;
    if (isSecure(request)) return !this.#sites.has(host) && this.#serveAuthority(TRUST_PATH, request, response);
    if (!(response instanceof ServerResponse) || !networks.isLocal(clientOf(request.socket))) return false;
    const handleSetup = directory.page?.handleSetup;
    if (handleSetup === undefined) return this.#serveAuthority(TRUST_PATH, request, response);
    handleSetup(response.req, response);
    return true;
  }

  #serveAuthority(path: string, request: Request, response: Response): boolean {
    const { directory, certificates, networks } = this.#parts;
    const { authority } = directory;
    if (authority === undefined || !networks.isLocal(clientOf(request.socket))) return false;
    if (request.method !== 'GET' && request.method !== 'HEAD') return false;
    // Safari installs the x509 content type. Android passes that type to an installer that refuses certificate
    // authorities, instead of saving the file.
    const isAndroid = request.headers['user-agent']?.includes('Android') === true;
    const type = isAndroid ? 'application/octet-stream' : 'application/x-x509-ca-cert';
    const pem = new Map([
      [CERTIFICATE_PATH, authority.toString()],
      [ADDRESS_CERTIFICATE_PATH, certificates.authorityForAddresses],
    ]).get(path);
    // A node with a newly written SD card may take over the host name.
    if (response instanceof ServerResponse) response.shouldKeepAlive = false;
    if (pem !== undefined) sendText(response, 200, pem.trimEnd(), ['Content-Type', type]);
    else if (path === TRUST_PATH) sendText(response, 200, TRUST_PAGE, HTML_FIELDS);
    else if (path === ENTRY_PATH)
      sendText(response, 200, JSON.stringify(this.#entry()), ['Content-Type', 'application/json']);
    else return false;
    return true;
  }

  #entry(): PageEntry {
    const { directory, certificates } = this.#parts;
    return {
      name: directory.page?.handle && `${directory.page.name}.local`,
      addresses: this.#defaults.get(HTTPS_PORT) === undefined ? (directory.ownHosts?.addresses ?? []) : [],
      hasAddressCertificate: certificates.authorityForAddresses !== undefined,
    };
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
    // Programs that use plain HTTP for a name with its own certificate keep working.
    return found.kind === 'local' && !networks.mayBeContainer(clientOf(socket));
  }
}

function siteOn(pool: Pool, published: number): Required<Site> | undefined {
  const found = pool.publication.ports.find(({ port, protocol }) => port === published && protocol === 'tcp');
  return found && { pool, port: found.target };
}
