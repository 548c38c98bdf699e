/** The TLS certificates of published names: from the secret `https-NAME`, the domain or the local authority. */
import { X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContext } from 'node:tls';
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { DAY } from '#core/time/time.ts';
import { certificateSecret, DNS_SUFFIX, hostsOf, linksOf, type Publication } from './public/publication.ts';
import { LOCAL_SCOPE } from './public/https.ts';
import type { Directory } from './directory.ts';
import type { KeyKind } from './https-records.ts';
import type { MeshKeys } from './mesh-keys.ts';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
/** How far a certificate from a private authority is backdated, in case this node's clock is ahead. */
const BACKDATE_MS = 365 * DAY;

const issueTime = (authority: X509Certificate, now: number): number =>
  Math.max(authority.validFromDate.getTime() + DAY, now - BACKDATE_MS);

const certificatesIn = (pem: string): string => pem.match(CERTIFICATE)?.join('\n') ?? '';

interface Loaded {
  readonly kind: KeyKind | 'own';
  /** The inputs of the certificate, as text. The certificate is loaded again when they change. */
  readonly source: string;
  readonly pair: { readonly cert: string; readonly key: string };
  readonly context: SecureContext;
  /** The certificates, as PEM, that vouch for what any node presents for these hosts. */
  readonly ca: string;
  /** The name's hosts for which the certificate is valid. */
  readonly hosts: readonly string[];
  readonly expiresAt: number;
  readonly uncovered: readonly string[];
}

interface Choice extends Pick<Loaded, 'kind' | 'pair' | 'context' | 'ca'> {
  /** False for a name's own certificate that does not cover the host. */
  readonly isValid: boolean;
}

/**
 * Returns the hosts of a name that the certificate should cover, but does not. Public authorities sign no `.local`
 * name, so a name with domains needs only those covered.
 */
export function uncoveredHosts(
  certificate: X509Certificate,
  publication: Pick<Publication, 'name' | 'domains'>,
): readonly string[] {
  const isCovered = (host: string): boolean => certificate.checkHost(host) !== undefined;
  if (publication.domains.length > 0) return publication.domains.filter((host) => !isCovered(host));
  return hostsOf(publication).some(isCovered) ? [] : hostsOf(publication);
}

export class Certificates {
  /**
   * The local authority's certificate with IP addresses added to its scope, for a client that opens the page by address
   * while the original certificate excludes addresses.
   */
  authorityForAddresses: string | undefined;
  /** The certificates of this node's own hosts. They are issued again when `source` changes. */
  #own: { readonly source: string; readonly byHost: ReadonlyMap<string, Choice> } | undefined;
  readonly #platform: Platform;
  readonly #secrets: Secrets;
  readonly #directory: Directory;
  readonly #keys: MeshKeys;
  /** The certificates of each published name, in order of preference. */
  #loaded = new Map<string, readonly Loaded[]>();
  #failures = new Map<string, string>();
  #byHost = new Map<string, Choice>();

  constructor(platform: Platform, secrets: Secrets, directory: Directory, keys: MeshKeys) {
    this.#platform = platform;
    this.#secrets = secrets;
    this.#directory = directory;
    this.#keys = keys;
  }

  find(host: string): Choice | undefined {
    return this.#byHost.get(host);
  }

  list(): readonly (Omit<Choice, 'context'> & { readonly host: string })[] {
    return [...this.#byHost].map(([host, { kind, pair, ca, isValid }]) => ({ host, kind, pair, ca, isValid }));
  }

  /** Whether the name has a certificate of its own. */
  isOn({ name, hasHttp, isPage }: Publication): boolean {
    return hasHttp && isPage !== true && this.#secrets.readers(certificateSecret(name)).length > 0;
  }

  linksOf(publication: Publication): string[] {
    const { name, hasHttp, meshHost } = this.#directory.withMeshHost(publication);
    const isIssued = (this.#keys.get('domain') ?? this.#keys.newestIssued()) !== undefined;
    const secured = [
      ...(meshHost !== undefined && isIssued ? [meshHost] : []),
      ...(this.#directory.authority === undefined ? [] : [`${name}.local`]),
    ];
    return linksOf(publication, this.isOn(publication), hasHttp ? secured : []);
  }

  failureOf(name: string): string | undefined {
    return this.#failures.get(name);
  }

  expiryOf(name: string): number | undefined {
    return this.#loadedOf(name, 'own')?.expiresAt;
  }

  uncoveredHostsOf(name: string): readonly string[] {
    return this.#loadedOf(name, 'own')?.uncovered ?? [];
  }

  /** Returns the certificate that a client must trust for a name's own certificate, as PEM. */
  async authorityOf(name: string): Promise<string> {
    return `${(await this.#read(name)).match(CERTIFICATE)?.at(-1) ?? ''}\n`;
  }

  /** Reloads all certificates and replaces them at once, so that no handshake finds a host without its certificate. */
  async refresh(publications: readonly Publication[]): Promise<void> {
    const loaded = new Map<string, readonly Loaded[]>();
    const failures = new Map<string, string>();
    const byHost = new Map(await this.#issueOwn());
    for (const publication of publications.filter(({ hasHttp }) => hasHttp)) {
      const { name } = publication;
      const all: Loaded[] = [];
      try {
        if (this.isOn(publication)) all.push(await this.#load(publication, 'own', await this.#read(name)));
      } catch (error) {
        failures.set(name, `the secret ${certificateSecret(name)} gives no certificate and key: ${messageOf(error)}`);
      }
      for (const kind of ['domain', 'local'] as const) {
        const held = this.#keys.get(kind);
        if (held !== undefined) all.push(await this.#load(publication, kind, held.pem));
      }
      loaded.set(name, all);
      for (const host of hostsOf(publication)) {
        const valid = all.find(({ hosts }) => hosts.includes(host));
        const chosen = valid ?? all.find(({ kind }) => kind === 'own');
        if (chosen !== undefined) byHost.set(host, { ...chosen, isValid: valid !== undefined });
      }
    }
    this.#loaded = loaded;
    this.#failures = failures;
    this.#byHost = byHost;
  }

  async #issueOwn(): Promise<ReadonlyMap<string, Choice>> {
    const held = this.#keys.get('local');
    const { ownHosts } = this.#directory;
    if (held === undefined || ownHosts === undefined) return new Map();
    const { direct, machine, addresses } = ownHosts;
    const now = this.#platform.clock.wall();
    const source = [held.pem, direct, ...machine, ...addresses, Math.floor(now / DAY)].join(' ');
    if (this.#own?.source === source) return this.#own.byHost;
    const { issueCertificate, withScope } = await import('#agent/platform/http/certificate.ts');
    const byHost = new Map<string, Choice>();
    const ca = certificatesIn(held.pem);
    // A client refuses a whole certificate for one address that its authority excludes.
    for (const hosts of [addresses, machine]) {
      const pair = issueCertificate(held.pem, [direct, ...hosts], issueTime(held.certificate, now));
      const choice: Choice = { kind: 'local', pair, context: createSecureContext(pair), ca, isValid: true };
      for (const host of [direct, ...hosts]) byHost.set(host, choice);
    }
    this.authorityForAddresses = withScope(held.pem, LOCAL_SCOPE);
    this.#own = { source, byHost };
    return byHost;
  }

  #loadedOf(name: string, kind: Loaded['kind']): Loaded | undefined {
    return this.#loaded.get(name)?.find((each) => each.kind === kind);
  }

  #read(name: string): Promise<string> {
    return this.#secrets.read(certificateSecret(name), `name ${name}`, { allowStale: true });
  }

  /** Loads a name's certificate from PEM. If the PEM is an authority, it signs a new certificate each day. */
  async #load(publication: Publication, kind: Loaded['kind'], pem: string): Promise<Loaded> {
    const { name } = publication;
    const domains = publication.domains.filter((host) => kind !== 'local' || host.endsWith(DNS_SUFFIX));
    const hosts = hostsOf(kind === 'domain' ? publication : { name, domains });
    const now = this.#platform.clock.wall();
    const source = [pem, ...hosts, Math.floor(now / DAY)].join(' ');
    const before = this.#loadedOf(name, kind);
    if (before?.source === source) return before;
    const first = new X509Certificate(pem);
    const isAuthority = first.ca && first.subjectAltName === undefined;
    const pair = isAuthority
      ? (await import('#agent/platform/http/certificate.ts')).issueCertificate(pem, hosts, issueTime(first, now))
      : { cert: pem, key: pem };
    return {
      kind,
      source,
      pair,
      context: createSecureContext(pair),
      ca: certificatesIn(pem),
      hosts: hosts.filter((host) => isAuthority || first.checkHost(host) !== undefined),
      expiresAt: first.validToDate.getTime(),
      uncovered: isAuthority ? [] : uncoveredHosts(first, { name, domains }),
    };
  }
}
