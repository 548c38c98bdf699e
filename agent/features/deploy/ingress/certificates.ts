/** The TLS certificates of published names, from the secrets `https-NAME`. */
import { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { createSecureContext, createServer, type SecureContext, type Server } from 'node:tls';
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { DAY } from '#core/time/time.ts';
import { certificateSecret, hostsOf, type Publication } from '#agent/lib/ingress/publication.ts';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

interface Loaded {
  readonly source: string;
  readonly context: SecureContext;
  readonly expiresAt: number;
  readonly uncovered: readonly string[];
}

/** Public authorities sign no `.local` name, so a name with domains needs only those. */
export function uncoveredHosts(
  certificate: X509Certificate,
  publication: Pick<Publication, 'name' | 'domains'>,
): readonly string[] {
  const isCovered = (host: string): boolean => certificate.checkHost(host) !== undefined;
  if (publication.domains.length > 0) return publication.domains.filter((host) => !isCovered(host));
  return hostsOf(publication).some(isCovered) ? [] : hostsOf(publication);
}

export class Certificates {
  readonly #platform: Platform;
  readonly #secrets: Secrets;
  readonly #loaded = new Map<string, Loaded>();
  readonly #failures = new Map<string, string>();
  readonly #server: Server;

  constructor(
    platform: Platform,
    secrets: Secrets,
    nameOf: (host: string) => string | undefined,
    onConnection: (socket: Socket) => void,
  ) {
    this.#platform = platform;
    this.#secrets = secrets;
    this.#server = createServer(
      {
        ALPNProtocols: ['http/1.1'],
        handshakeTimeout: 30_000,
        SNICallback: (host, done) => done(null, this.#loaded.get(nameOf(host.toLowerCase()) ?? '')?.context),
      },
      onConnection,
    ).on('tlsClientError', (_error, socket) => socket.destroy());
  }

  accept(socket: Socket): void {
    this.#server.emit('connection', socket);
  }

  isOn({ name, hasHttp }: Publication): boolean {
    return hasHttp && this.#secrets.readers(certificateSecret(name)).length > 0;
  }

  failureOf(name: string): string | undefined {
    return this.#failures.get(name);
  }

  expiryOf(name: string): number | undefined {
    return this.#loaded.get(name)?.expiresAt;
  }

  uncoveredHostsOf(name: string): readonly string[] {
    return this.#loaded.get(name)?.uncovered ?? [];
  }

  /** What a client must trust. */
  async authorityOf(name: string): Promise<string> {
    return `${(await this.#read(name)).match(CERTIFICATE)?.at(-1) ?? ''}\n`;
  }

  async refresh(publications: readonly Publication[]): Promise<void> {
    const wanted = publications.filter((each) => this.isOn(each));
    for (const map of [this.#loaded, this.#failures])
      for (const name of map.keys()) if (!wanted.some((each) => each.name === name)) map.delete(name);
    for (const publication of wanted)
      try {
        await this.#load(publication);
        this.#failures.delete(publication.name);
      } catch (error) {
        this.#loaded.delete(publication.name);
        this.#failures.set(
          publication.name,
          `the secret ${certificateSecret(publication.name)} gives no certificate and key: ${messageOf(error)}`,
        );
      }
  }

  #read(name: string): Promise<string> {
    return this.#secrets.read(certificateSecret(name), `name ${name}`, { allowStale: true });
  }

  /** A secret with an authority's certificate signs a new one each day. */
  async #load(publication: Publication): Promise<void> {
    const pem = await this.#read(publication.name);
    const hosts = hostsOf(publication);
    const now = this.#platform.clock.now().wall;
    const source = [pem, ...hosts, Math.floor(now / DAY)].join(' ');
    if (this.#loaded.get(publication.name)?.source === source) return;
    const first = new X509Certificate(pem);
    const isAuthority = first.ca && first.subjectAltName === undefined;
    const pair = isAuthority
      ? (await import('#agent/platform/http/certificate.ts')).issueCertificate(pem, hosts, now)
      : { cert: pem, key: pem };
    const uncovered = isAuthority ? [] : uncoveredHosts(first, publication);
    this.#loaded.set(publication.name, {
      source,
      context: createSecureContext(pair),
      expiresAt: first.validToDate.getTime(),
      uncovered,
    });
  }
}
