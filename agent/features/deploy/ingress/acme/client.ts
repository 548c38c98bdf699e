/** An ACME client (RFC 8555) for one name and the DNS-01 challenge, with renewal information (RFC 9773). */
import { createHash, createPublicKey, sign, type X509Certificate } from 'node:crypto';
import * as z from 'zod';
import { certificateRequest, renewalIdOf } from '#agent/platform/http/certificate.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { nextBackoffMs } from '#core/time/backoff.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { retryAfterOf, type WebRequest, webRequest, type WebResponse } from './web-request.ts';

const NONCE_TRIES_MAX = 10;
const POLLING_MS_MAX = 5 * MINUTE;

const problem = z.object({ type: z.string().default(''), detail: z.string().default('') });
const directory = z.object({
  newNonce: z.url(),
  newAccount: z.url(),
  newOrder: z.url(),
  renewalInfo: z.url().optional(),
});
const order = z.object({
  status: z.string(),
  authorizations: z.array(z.url()),
  finalize: z.url(),
  certificate: z.url().optional(),
  error: problem.optional(),
});
const authorization = z.object({
  status: z.string(),
  challenges: z.array(
    z.object({
      type: z.string(),
      url: z.url(),
      status: z.string(),
      token: z.string().default(''),
      error: problem.optional(),
    }),
  ),
});
const renewalInfo = z.object({ suggestedWindow: z.object({ start: z.coerce.date(), end: z.coerce.date() }) });

export class AcmeError extends Error {
  /** The last part of the ACME error type, such as `rateLimited`. */
  readonly kind: string;
  readonly retryAfterMs: number;

  constructor(response: WebResponse) {
    const { type = '', detail } = problem.safeParse(response.json).data ?? {};
    super(`the certificate authority refused: ${detail || `status ${String(response.status)}`}`);
    this.kind = type.split(':').at(-1) ?? '';
    this.retryAfterMs = retryAfterOf(response);
  }
}

export interface Account {
  readonly directory: string;
  readonly directoryCa?: string | undefined;
  readonly email?: string | undefined;
  /** The account's P-256 private key, as PEM. */
  readonly accountKey: string;
  readonly signal: AbortSignal;
  /** Called with the server's time for each response. */
  readonly onDate: (time: number) => void;
}

/** Publishes the TXT value while `validate` runs. */
export type Solver = (value: string, validate: () => Promise<void>) => Promise<void>;

export class AcmeClient {
  readonly #account: Account;
  /** The account's public key as a JWK, with its members in the order that a thumbprint needs (RFC 7638). */
  readonly #jwk: object;
  #urls: z.infer<typeof directory> | undefined;
  #accountUrl: string | undefined;
  #nonce: string | undefined;

  constructor(account: Account) {
    this.#account = account;
    const { crv, kty, x, y } = createPublicKey(account.accountKey).export({ format: 'jwk' });
    this.#jwk = { crv, kty, x, y };
  }

  /**
   * Returns when the certificate authority wants the certificate renewed, and when to query it again. Undefined if it
   * offers no renewal information.
   */
  async suggestion(certificate: X509Certificate): Promise<{ at: number; retryAfterMs: number } | undefined> {
    const urls = await this.#directory();
    if (urls.renewalInfo === undefined) return undefined;
    const response = await this.#send(`${urls.renewalInfo.replace(/\/$/, '')}/${renewalIdOf(certificate)}`);
    const { start, end } = read(renewalInfo, response).suggestedWindow;
    if (end <= start) return undefined;
    // This position in the window is uniform over certificates, and the same on every node.
    const share = createHash('sha256').update(certificate.raw).digest().readUInt16BE() / 65_536;
    return { at: start.getTime() + share * (end.getTime() - start.getTime()), retryAfterMs: retryAfterOf(response) };
  }

  /** Orders a certificate for a host. Returns the chain and its new key as one PEM text. */
  async issue(host: string, solve: Solver, replaced?: X509Certificate): Promise<string> {
    const { email } = this.#account;
    const { newAccount } = await this.#directory();
    const registration = { termsOfServiceAgreed: true, contact: email === undefined ? [] : [`mailto:${email}`] };
    this.#accountUrl ??= (await this.#post(newAccount, registration)).headers.location;
    const created = await this.#order(host, replaced);
    const orderUrl = created.headers.location ?? '';
    const { authorizations, finalize } = read(order, created);
    for (const url of authorizations) await this.#authorize(url, solve);
    await this.#poll(orderUrl, order, ['pending']);
    const { request, key } = certificateRequest(host);
    await this.#post(finalize, { csr: request.toString('base64url') });
    const { certificate, status, error } = await this.#poll(orderUrl, order, ['ready', 'processing']);
    if (certificate === undefined)
      throw new Error(`the order ended as ${status}: ${error?.detail ?? 'no reason was given'}`);
    return `${(await this.#post(certificate)).text.trimEnd()}\n${key}`;
  }

  /**
   * Creates an order. Names the replaced certificate, which can lift rate limits, and tries again without it if that is
   * refused, as after an interrupted order or for a new account.
   */
  async #order(host: string, replaced: X509Certificate | undefined): Promise<WebResponse> {
    const urls = await this.#directory();
    const identifiers = [{ type: 'dns', value: host }];
    if (replaced !== undefined && urls.renewalInfo !== undefined)
      try {
        return await this.#post(urls.newOrder, { identifiers, replaces: renewalIdOf(replaced) });
      } catch (error) {
        if (!(error instanceof AcmeError) || error.kind === 'rateLimited') throw error;
      }
    return this.#post(urls.newOrder, { identifiers });
  }

  async #authorize(url: string, solve: Solver): Promise<void> {
    const { status, challenges } = read(authorization, await this.#post(url));
    if (status === 'valid') return;
    const challenge = challenges.find(({ type }) => type === 'dns-01');
    if (challenge === undefined) throw new Error('the certificate authority offers no DNS challenge');
    await solve(digest(`${challenge.token}.${digest(JSON.stringify(this.#jwk))}`), async () => {
      if (challenge.status === 'pending') await this.#post(challenge.url, {});
      const result = await this.#poll(url, authorization, ['pending', 'processing']);
      const detail = result.challenges.find(({ error }) => error)?.error?.detail ?? result.status;
      if (result.status !== 'valid')
        throw new Error(`the certificate authority did not accept the DNS record: ${detail}`);
    });
  }

  async #poll<Value extends { status: string }>(
    url: string,
    schema: z.ZodType<Value>,
    waiting: readonly string[],
  ): Promise<Value> {
    const deadline = systemClock.mono() + POLLING_MS_MAX;
    for (let pauseMs = SECOND / 4; ; pauseMs = nextBackoffMs(pauseMs, 10 * SECOND)) {
      const response = await this.#post(url);
      const value = read(schema, response);
      if (!waiting.includes(value.status)) return value;
      const delayMs = Math.max(pauseMs, retryAfterOf(response));
      if (systemClock.mono() + delayMs > deadline)
        throw new Error(`the certificate authority left the order ${value.status}`);
      await systemClock.sleep(delayMs, { signal: this.#account.signal });
    }
  }

  /** Sends a signed request. Without `content`, it is a POST-as-GET. */
  async #post(url: string, content?: object): Promise<WebResponse> {
    const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
    const signer = this.#accountUrl === undefined ? { jwk: this.#jwk } : { kid: this.#accountUrl };
    const payload = content === undefined ? '' : encode(content);
    const key = { key: this.#account.accountKey, dsaEncoding: 'ieee-p1363' } as const;
    for (let tries = 1; ; tries += 1) {
      if (this.#nonce === undefined) await this.#send((await this.#directory()).newNonce, { method: 'HEAD' });
      const header = encode({ alg: 'ES256', nonce: this.#nonce, url, ...signer });
      const signature = sign('sha256', Buffer.from(`${header}.${payload}`), key).toString('base64url');
      const json = { protected: header, payload, signature };
      try {
        return await this.#send(url, { method: 'POST', headers: { 'content-type': 'application/jose+json' }, json });
      } catch (error) {
        if (!(error instanceof AcmeError) || error.kind !== 'badNonce' || tries >= NONCE_TRIES_MAX) throw error;
      }
    }
  }

  async #directory(): Promise<z.infer<typeof directory>> {
    this.#urls ??= read(directory, await this.#send(this.#account.directory));
    return this.#urls;
  }

  async #send(url: string, request: Omit<WebRequest, 'signal'> = {}): Promise<WebResponse> {
    const { directoryCa: ca, signal, onDate } = this.#account;
    const response = await webRequest(url, { ...request, ca, signal });
    this.#nonce = response.headers['replay-nonce']?.toString();
    const time = Date.parse(response.headers.date ?? '');
    if (!Number.isNaN(time)) onDate(time);
    if (response.status >= 300) throw new AcmeError(response);
    return response;
  }
}

const digest = (text: string): string => createHash('sha256').update(text).digest('base64url');

function read<Value>(schema: z.ZodType<Value>, { json }: WebResponse): Value {
  const result = schema.safeParse(json);
  if (!result.success) throw new Error('the server does not answer as an ACME server does; check --acme-directory');
  return result.data;
}
