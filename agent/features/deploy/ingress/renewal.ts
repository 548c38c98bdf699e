/**
 * Renews the domain's certificate and maintains its DNS address record. Runs on every node that can read the DNS token,
 * but only one chosen node acts.
 */
import { X509Certificate } from 'node:crypto';
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import { DNS_SECRET } from './public/https.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';
import { AcmeClient, AcmeError, type Solver } from './acme/client.ts';
import type { DnsProvider } from './acme/provider.ts';
import { rfc2136 } from './acme/rfc2136.ts';
import { script } from './acme/script-provider.ts';
import { cloudflare, duckdns, porkbun } from './acme/web-providers.ts';
import { awaitText, findZone, targetsOf, type Zone } from './acme/zone.ts';
import type { Directory } from './directory.ts';
import { audienceOf, dnsSecret, type DomainSettings, orderOf, type RenewalRecord } from './https-records.ts';
import type { HeldKey, MeshKeys } from './mesh-keys.ts';
import { retryDelayMs, chooseRenewer, isBackingOff, isDue, lifetimeOf } from './renewal-policy.ts';

const PROVIDERS = { cloudflare, porkbun, duckdns, rfc2136, script } as const;
/** The default interval between requests for the certificate authority's time and renewal information. */
const CHECK_MS = 6 * HOUR;
/** The minimum time between two updates of the DNS address record. `RECORD_RETRY_MS` applies after a failed update. */
const RECORD_PAUSE_MS = 5 * SECOND;
const RECORD_RETRY_MS = 2 * MINUTE;
/**
 * Extra time for a DNS change to spread: a hosted provider has many servers behind each address, and the certificate
 * authority queries from several places.
 */
const ANYCAST_LAG_MS = 30 * SECOND;

export class Renewal {
  readonly #platform: Platform;
  readonly #directory: Directory;
  readonly #keys: MeshKeys;
  readonly #secrets: Secrets;
  #record: RenewalRecord;
  /** Aborted when the settings change. */
  #current = new AbortController();
  /**
   * The certificate authority's time minus this node's monotonic time. Once the offset is known, this node's wall clock
   * is not used.
   */
  #clockOffset: number | undefined;
  /**
   * The latest renewal information for the certificate with this fingerprint. `nextAt` is the monotonic time of the
   * next request.
   */
  #check: { readonly fingerprint: string; nextAt: number; suggestedAt?: number | undefined } | undefined;
  /**
   * The addresses that this node has written to the DNS record since it was chosen, and the earliest monotonic time of
   * the next write.
   */
  #written: { readonly addresses?: string; readonly nextAt: number } = { nextAt: 0 };
  /**
   * False until the DNS token of new settings has been tested. The test runs at once, so that a wrong token is noticed
   * before the next renewal.
   */
  #isTokenTried = true;
  /**
   * The certificate that was in use when the test of the DNS token failed. It is treated as due, because a renewal
   * reports the cause and retries.
   */
  #heldAtRefusal: HeldKey | undefined;

  constructor(platform: Platform, directory: Directory, keys: MeshKeys, secrets: Secrets) {
    this.#platform = platform;
    this.#directory = directory;
    this.#keys = keys;
    this.#secrets = secrets;
    this.#record = { revision: 0, ...keys.renewals.local.get(this.#key)?.value, step: undefined };
  }

  /**
   * Publishes this node's renewal state to the other nodes. Runs concurrently with `advance`, which needs no quorum and
   * can take minutes.
   */
  async report(): Promise<void> {
    if (this.#directory.domain?.revision !== this.#record.revision) this.#current.abort();
    const held = this.#keys.get('domain');
    const issued = held && { fingerprint: held.certificate.fingerprint256, generation: held.generation };
    const { revision, step, failure, addresses, recordFailure } = this.#record;
    const record = { revision, step, failure, issued, addresses, recordFailure };
    if (JSON.stringify(record) !== JSON.stringify(this.#keys.renewals.local.get(this.#key)?.value))
      await this.#keys.renewals.put(this.#key, JSON.parse(JSON.stringify(record)) as RenewalRecord);
  }

  async advance(): Promise<void> {
    const { domain } = this.#directory;
    if (domain === undefined) return;
    const { revision, value: settings } = domain;
    if (revision !== this.#record.revision) {
      this.#record = { revision, step: 'starting', addresses: this.#record.addresses };
      this.#current = new AbortController();
      this.#isTokenTried = this.#keys.get('domain')?.order !== orderOf(settings);
      this.#heldAtRefusal = undefined;
      this.#written = { nextAt: 0 };
    }
    const self = this.#platform.members.self().aid;
    const renewers = this.#keys.renewers().map(({ node, record: stored }) => {
      const record = node === self ? this.#record : stored;
      return { node, failure: record?.revision === revision ? record.failure : undefined };
    });
    const isChosen = chooseRenewer(renewers.filter(({ node }) => this.#directory.isOnline(node))) === self;
    const failures = renewers.flatMap(({ failure }) => failure ?? []);
    try {
      if (isChosen && !this.#isTokenTried) await this.#tryToken(settings);
      if (!(await this.#needsCertificate(settings))) this.#record.failure = undefined;
      else if (isChosen && !failures.some((failure) => isBackingOff(failure, this.#now())))
        await this.#renew(
          settings,
          failures.reduce((sum, { count }) => sum + count, 0),
        );
      if (isChosen) await this.#updateRecord(settings);
      else {
        this.#written = { nextAt: 0 };
        this.#record.recordFailure = undefined;
      }
    } finally {
      this.#record.step = undefined;
    }
  }

  get #key(): string {
    return `${this.#platform.members.self().aid}/renewal`;
  }

  get #signal(): AbortSignal {
    return AbortSignal.any([this.#platform.signal, this.#current.signal]);
  }

  #now(): number {
    const { clock } = this.#platform;
    return this.#clockOffset === undefined ? clock.wall() : clock.mono() + this.#clockOffset;
  }

  async #tryToken(settings: DomainSettings): Promise<void> {
    const name = `_acme-challenge.${settings.domain}`;
    this.#isTokenTried = true;
    try {
      const { provider } = await this.#dns(settings);
      await provider.addText(name, 'robonet-check');
      await provider.removeText(name, 'robonet-check');
    } catch {
      this.#heldAtRefusal = this.#keys.get('domain');
    }
  }

  async #needsCertificate(settings: DomainSettings): Promise<boolean> {
    // Another node may have renewed the certificate.
    await this.#keys.fetch();
    const held = this.#keys.get('domain');
    if (held?.order !== orderOf(settings) || held === this.#heldAtRefusal) return true;
    const suggestedAt = await this.#suggestionFor(held.certificate, settings);
    // If the clock is far behind, the expiry cannot be judged. The renewal then fails as the check did, and reports the
    // cause.
    const isClockBehind =
      this.#clockOffset === undefined && this.#now() < held.certificate.validFromDate.getTime() - DAY;
    return isClockBehind || isDue(held.certificate, this.#now(), suggestedAt);
  }

  async #suggestionFor(certificate: X509Certificate, settings: DomainSettings): Promise<number | undefined> {
    const { clock, log } = this.#platform;
    if (this.#check?.fingerprint !== certificate.fingerprint256)
      this.#check = { fingerprint: certificate.fingerprint256, nextAt: 0 };
    const check = this.#check;
    if (clock.mono() < check.nextAt) return check.suggestedAt;
    try {
      const suggestion = await (await this.#client(settings)).suggestion(certificate);
      check.suggestedAt = suggestion?.at;
      check.nextAt = clock.mono() + Math.min(DAY, Math.max(MINUTE, suggestion?.retryAfterMs || CHECK_MS));
    } catch (error) {
      log('info', `no renewal information for *.${settings.domain}: ${messageOf(error)}`);
      check.nextAt = clock.mono() + HOUR;
    }
    return check.suggestedAt;
  }

  async #renew(settings: DomainSettings, failureCount: number): Promise<void> {
    const host = `*.${settings.domain}`;
    const held = this.#keys.get('domain');
    this.#record.step = `asking ${new URL(settings.directory).host} for a certificate`;
    try {
      const client = await this.#client(settings);
      const pem = await client.issue(host, this.#solver(settings), held?.certificate);
      const certificate = new X509Certificate(pem);
      // Accepting such a certificate would trigger the next order at once, in an endless loop.
      if (certificate.checkHost(`any.${settings.domain}`) === undefined || isDue(certificate, this.#now()))
        throw new Error('the certificate authority sent a certificate for other names, or one that is nearly expired');
      // Including the store's revision keeps the generation increasing after the domain was turned off and on.
      const generation =
        Math.max(held?.generation ?? 0, this.#keys.newestIssued()?.generation ?? 0, this.#record.revision) + 1;
      this.#keys.set('domain', { pem, order: orderOf(settings), generation });
      this.#record.failure = undefined;
      this.#check = { fingerprint: certificate.fingerprint256, nextAt: this.#platform.clock.mono() + HOUR };
      const text = `got a certificate for ${host}, valid until ${certificate.validToDate.toISOString()}`;
      this.#platform.node.record({ code: 'CERTIFICATE_RENEWED', severity: 'info', text, data: {} });
    } catch (error) {
      if (this.#signal.aborted) return;
      const at = this.#now();
      const lifetimeMs = held === undefined ? Infinity : lifetimeOf(held.certificate);
      const retryAt =
        at + retryDelayMs(failureCount + 1, lifetimeMs, error instanceof AcmeError ? error.retryAfterMs : 0);
      this.#record.failure = {
        text: this.#describe(error),
        count: (this.#record.failure?.count ?? 0) + 1,
        at,
        retryAt,
      };
    }
  }

  #solver(settings: DomainSettings): Solver {
    const name = `_acme-challenge.${settings.domain}`;
    return async (value, validate) => {
      const { zone, provider } = await this.#dns(settings);
      await provider.addText(name, value);
      try {
        this.#record.step = `waiting for the name servers of ${zone.name}, which can take minutes`;
        await awaitText(zone, name, value, this.#signal);
        if (settings.endpoint === undefined) await this.#platform.clock.sleep(ANYCAST_LAG_MS, { signal: this.#signal });
        this.#record.step = 'waiting for the certificate authority';
        await validate();
      } finally {
        await provider
          .removeText(name, value)
          .catch((error: unknown) =>
            this.#platform.log('warning', `the record ${name} was not removed: ${messageOf(error)}`),
          );
      }
    };
  }

  async #updateRecord(settings: DomainSettings): Promise<void> {
    const { clock } = this.#platform;
    const addresses = this.#directory.addressesWith('domain');
    const isCurrent = addresses.length === 0 || addresses.join() === this.#written.addresses;
    const isWaiting = clock.mono() < this.#written.nextAt || this.#keys.get('domain') === undefined;
    if (settings.record === 'manual' || isCurrent || isWaiting) return;
    this.#record.step = 'updating the address record';
    try {
      const { zone, provider } = await this.#dns(settings);
      const own = new Set([...addresses, ...(this.#record.addresses ?? []), ...this.#keys.recordedAddresses()]);
      const present = settings.record === 'replace' ? [] : await targetsOf(zone, `robonet-check.${settings.domain}`);
      const foreign = present.filter((target) => !own.has(target));
      if (foreign.length > 0)
        throw new Error(
          `it leads to ${foreign.join(', ')}, outside the mesh; repeat \`robonet https domain\` with --record replace or --record manual`,
        );
      // An update that fails halfway leaves a mix of old and new addresses.
      this.#record.addresses = [...new Set([...present, ...addresses])];
      await provider.setAddresses?.(`*.${settings.domain}`, addresses);
      this.#record.recordFailure = undefined;
      this.#written = { addresses: addresses.join(), nextAt: clock.mono() + RECORD_PAUSE_MS };
    } catch (error) {
      this.#record.recordFailure = this.#describe(error);
      this.#written = { nextAt: clock.mono() + RECORD_RETRY_MS };
    }
  }

  async #client(settings: DomainSettings): Promise<AcmeClient> {
    const { accountKey } = await this.#credentials(settings);
    const onDate = (time: number): void => {
      this.#clockOffset = time - this.#platform.clock.mono();
    };
    return new AcmeClient({ ...settings, accountKey, signal: this.#signal, onDate });
  }

  async #dns(settings: DomainSettings): Promise<{ zone: Zone; provider: DnsProvider }> {
    const { domain, provider, endpoint, resolver } = settings;
    const { token } = await this.#credentials(settings);
    const zone = await findZone(domain, resolver, provider === 'rfc2136' ? endpoint : undefined);
    const options = { zone: zone.name, token, endpoint, signal: this.#platform.signal, now: (): number => this.#now() };
    return { zone, provider: await PROVIDERS[provider](options, this.#platform) };
  }

  async #credentials(settings: DomainSettings): Promise<{ token: string; accountKey: string }> {
    const text = await this.#secrets.read(DNS_SECRET, 'name https', { allowStale: true });
    const secret = text.startsWith('{"audience"') ? dnsSecret.parse(JSON.parse(text)) : undefined;
    if (secret?.audience !== audienceOf(settings))
      throw new Error(`the secret ${DNS_SECRET} was not made for these settings`);
    for (const part of [secret.token, ...(secret.token.match(/[\w+/-]{20,}/g) ?? [])])
      if (part !== '') this.#platform.redactor.add(part);
    return secret;
  }

  /** Returns the error's message, shortened and with secrets masked, because every node can read it. */
  #describe(error: unknown): string {
    return this.#platform.redactor.mask(messageOf(error)).slice(0, 400);
  }
}
