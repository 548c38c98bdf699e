/** Pulls from one repository, as the OCI distribution specification and Docker's token authentication describe. */
import type { IncomingMessage } from 'node:http';
import * as z from 'zod';
import { systemClock } from '#agent/platform/time/clock.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { sendOutgoing } from '#core/node/outgoing.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { Backoff, type Timer } from './backoff.ts';
import { errors } from './public/errors.ts';
import { IMAGE_LIMITS as LIMITS } from './public/limits.ts';
import { type Descriptor, digestOf, MANIFEST_TYPES, parseDocument, readAll, verified } from './public/manifests.ts';
import { DOCKER_HUB, isOnLoopback, type Reference, secretOf } from './reference.ts';
import { retryAfterMsOf } from '#core/node/retry-after.ts';

const REDIRECTS = [301, 302, 303, 307, 308];
/** 520 to 524 are Cloudflare's statuses for a server that it cannot reach. */
const TRANSIENT_STATUSES = [408, 429, 500, 502, 503, 504, 520, 521, 522, 523, 524];
/** Partial Content and Range Not Satisfiable. */
const RANGE_STATUSES = [206, 416];
/** Codes for a server without TLS, and for a certificate that is not trusted. */
const TLS_REFUSAL = /^EPROTO$|CERT|^UNABLE_TO_/;
const tokenResponse = z.object({ token: z.string().optional(), access_token: z.string().optional() });

interface Options {
  /** Registries that are reached without TLS, besides those on loopback. */
  readonly insecure: readonly string[];
  /** Returns `USER:PASSWORD` for the registry, or undefined if there is no such secret. */
  credentials(): Promise<string | undefined>;
  readonly signal: AbortSignal;
  readonly httpsProxy?: string | undefined;
  readonly timer?: Timer;
}

/** A failure that may not recur, so the request can be retried. */
class TransientError extends Error {
  readonly statusCode: number | undefined;
  readonly retryAfterMs: number;

  constructor(message: string, details: { cause?: unknown; statusCode?: number; retryAfterMs?: number } = {}) {
    super(message, details);
    this.statusCode = details.statusCode;
    this.retryAfterMs = details.retryAfterMs ?? 0;
  }
}

export class RegistryClient {
  readonly #reference: Reference;
  readonly #options: Options;
  readonly #origin: string;
  /**
   * The documents fetched so far, by digest. They are cached because fetching a manifest counts against Docker Hub's
   * rate limit.
   */
  readonly #documents = new Map<string, Buffer>();
  /** The Authorization header to send, by the origin that demanded it. */
  readonly #authorizations = new Map<string, string | undefined>();
  /** Whether the registry has responded to any request. */
  #wasReached = false;

  constructor(reference: Reference, options: Options) {
    const { registry } = reference;
    this.#reference = reference;
    this.#options = options;
    const scheme = isOnLoopback(reference) || options.insecure.includes(registry) ? 'http' : 'https';
    this.#origin = new URL(`${scheme}://${registry === DOCKER_HUB ? 'registry-1.docker.io' : registry}`).origin;
  }

  /**
   * Returns the digest that the tag refers to now. If `known` is given, first checks it with a HEAD request, which
   * Docker Hub's rate limit does not count.
   */
  async resolve(known?: string): Promise<string> {
    const { target } = this.#reference;
    if (target.startsWith('sha256:')) return target;
    if (known !== undefined) {
      // The GET below reports any failure.
      const response = await this.#request(`manifests/${target}`, 'HEAD').catch(() => undefined);
      if (response?.destroy().statusCode === 200 && response.headers['docker-content-digest'] === known) return known;
    }
    const bytes = await this.#readDocument(`manifests/${target}`);
    this.#documents.set(digestOf(bytes), bytes);
    return digestOf(bytes);
  }

  async document(digest: string, kind: 'manifests' | 'blobs'): Promise<Buffer> {
    const bytes = this.#documents.get(digest) ?? (await this.#readDocument(`${kind}/${digest}`, digest));
    this.#documents.set(digest, bytes);
    return bytes;
  }

  /**
   * Yields a layer's bytes from `start`, each once, and resumes with `Range` if the connection breaks. The caller must
   * verify the whole layer.
   */
  async *layer({ digest, size }: Descriptor, start = 0): AsyncGenerator<Uint8Array> {
    const backoff = new Backoff(this.#options.signal, this.#options.timer);
    let delivered = start;
    let usesRange = true;
    for (;;) {
      try {
        const from = usesRange ? delivered : 0;
        const response = await this.#request(`blobs/${digest}`, 'GET', from);
        const isRangeResponse = from > 0 && RANGE_STATUSES.includes(response.statusCode ?? 0);
        if (isRangeResponse && !continuesAt(response, from, size)) {
          response.destroy();
          usesRange = false;
          continue;
        }
        // A server that ignores `Range` sends the layer from its start.
        let position = isRangeResponse ? from : 0;
        for await (const chunk of isRangeResponse ? bodyOf(response) : this.#accepted(response)) {
          const fresh = chunk.subarray(delivered - position);
          const isProgress = fresh.length > 0;
          position += chunk.length;
          delivered += fresh.length;
          if (isProgress) yield fresh;
          backoff.received({ isProgress });
        }
        const mayBePartial = isRangeResponse || endsWithConnection(response);
        if (delivered < size && mayBePartial) throw new TransientError('the response ended before the layer did');
        return;
      } catch (error) {
        const brokeAfterLastByte = error instanceof TransientError && delivered === size;
        if (brokeAfterLastByte) return;
        await this.#waitOrThrow(error, backoff);
      }
    }
  }

  /** Fetches a document, with retries. Each attempt starts from the first byte, because a tag may have moved. */
  async #readDocument(path: string, digest?: string): Promise<Buffer> {
    const backoff = new Backoff(this.#options.signal, this.#options.timer);
    for (;;) {
      try {
        const body = this.#accepted(await this.#request(path, 'GET'));
        return await readAll(digest === undefined ? body : verified(body, digest, LIMITS.documentBytesMax));
      } catch (error) {
        await this.#waitOrThrow(error, backoff);
      }
    }
  }

  async #waitOrThrow(error: unknown, backoff: Backoff): Promise<void> {
    this.#options.signal.throwIfAborted();
    if (isFault(error)) throw error;
    const isRetried = error instanceof TransientError && (await backoff.wait(error.retryAfterMs, this.#wasReached));
    if (!isRetried) throw this.#faultOf(error);
  }

  #faultOf(error: unknown): Fault {
    const { registry } = this.#reference;
    const { statusCode, retryAfterMs = 0 } = error instanceof TransientError ? error : {};
    const when = retryAfterMs > 0 ? `in ${formatDuration(retryAfterMs)}` : 'later';
    const overLimit =
      retryAfterMs > LIMITS.retryAfterMsMax
        ? `; it asks for a wait of ${formatDuration(retryAfterMs)}, and a pull waits at most ${formatDuration(LIMITS.retryAfterMsMax)}`
        : '';
    if (statusCode === 429)
      return new Fault(errors.registryRateLimited, `the rate limit of ${registry} is reached${overLimit}`, {
        next: `Try again ${when}, or ${this.#credentialsAdvice()}.`,
      });
    const isPlain = (error as NodeJS.ErrnoException).code === 'EPROTO';
    const reason = `${messageOf(error).trim()}${overLimit}`;
    return new Fault(errors.registryUnavailable, `the registry ${registry} is unavailable: ${reason}`, {
      cause: error,
      ...(retryAfterMs > 0 && { next: `Try again ${when}.` }),
      ...(isPlain && {
        ...inTerminal(
          `If it has no TLS, run \`robonet config set images.insecure ${registry}\`, or set that under Configuration on the web page.`,
        ),
      }),
    });
  }

  #credentialsAdvice(): string {
    return `store USER:PASSWORD with \`robonet secret set ${secretOf(this.#reference)}\` for the node that you are connected to`;
  }

  async #request(path: string, method: 'GET' | 'HEAD', from = 0): Promise<IncomingMessage> {
    const url = new URL(`/v2/${this.#reference.repository}/${path}`, this.#origin);
    const { response, origin } = await this.#follow(url, this.#authorizations, method, from);
    if (response.statusCode !== 401) return response;
    // Status 401 also occurs when a token has expired.
    const challenge = response.destroy().headers['www-authenticate'] ?? '';
    this.#authorizations.set(origin, await this.#authenticate(challenge, origin === this.#origin));
    return (await this.#follow(url, this.#authorizations, method, from)).response;
  }

  /**
   * Returns the Authorization header for a challenge. A server to which the registry redirects gets an anonymous token,
   * because it must not choose where the credentials are sent.
   */
  async #authenticate(challenge: string, isRegistry: boolean): Promise<string | undefined> {
    const credentials = isRegistry ? await this.#options.credentials() : undefined;
    const basic = credentials === undefined ? undefined : `Basic ${Buffer.from(credentials.trim()).toString('base64')}`;
    if (!/^bearer\s/i.test(challenge)) return basic;
    const parameters = new Map(
      [...challenge.matchAll(/(\w+)=(?:"([^"]*)"|([^\s,]*))/g)].map(([, key = '', a, b]) => [
        key.toLowerCase(),
        a ?? b ?? '',
      ]),
    );
    const realm = new URL(parameters.get('realm') ?? '');
    if (parameters.has('service')) realm.searchParams.set('service', parameters.get('service') ?? '');
    // The repository may have another name on the redirect's target.
    const scope = isRegistry ? undefined : parameters.get('scope');
    realm.searchParams.set('scope', scope ?? `repository:${this.#reference.repository}:pull`);
    const { response } = await this.#follow(realm, new Map([[realm.origin, basic]]));
    const { token, access_token: other } = parseDocument(
      tokenResponse,
      await readAll(this.#accepted(response)),
      "the registry's token",
    );
    return `Bearer ${token ?? other ?? ''}`;
  }

  /** Sends a request and follows its redirects. Each origin receives only its own authorization. */
  async #follow(
    first: URL,
    authorizations: ReadonlyMap<string, string | undefined>,
    method: 'GET' | 'HEAD' = 'GET',
    from = 0,
  ): Promise<{ readonly response: IncomingMessage; readonly origin: string }> {
    let url = first;
    for (let redirects = 0; redirects <= LIMITS.redirectsMax; redirects += 1) {
      if (url.protocol !== 'https:' && this.#origin.startsWith('https:'))
        throw new Error(`it refers to ${url.origin}, which has no TLS`);
      const authorization = authorizations.get(url.origin);
      const headers = {
        accept: MANIFEST_TYPES.join(', '),
        'user-agent': 'roboNet',
        ...(from > 0 && { range: `bytes=${String(from)}-` }),
        ...(authorization !== undefined && { authorization }),
      };
      const response = await sendOutgoing(url, {
        method,
        headers,
        signal: this.#options.signal,
        httpsProxy: this.#options.httpsProxy,
        idleMs: LIMITS.idleMsMax,
      }).catch((cause: unknown) => {
        const isPermanent = TLS_REFUSAL.test((cause as NodeJS.ErrnoException).code ?? '');
        throw isPermanent ? cause : new TransientError(messageOf(cause), { cause });
      });
      this.#wasReached = true;
      const { statusCode = 0, headers: received } = response;
      if (!REDIRECTS.includes(statusCode) || received.location === undefined) return { response, origin: url.origin };
      response.destroy();
      url = new URL(received.location, url);
    }
    throw new Error('too many redirects');
  }

  #accepted(response: IncomingMessage): AsyncIterable<Uint8Array> {
    const { statusCode = 0, headers } = response;
    const { name } = this.#reference;
    if (statusCode === 200) return bodyOf(response);
    response.destroy();
    if (statusCode === 404) throw new Fault(errors.imageNotFound, `the image ${name} does not exist`);
    if (statusCode === 401 || statusCode === 403)
      throw new Fault(errors.registryAccessRefused, `the image ${name} does not exist, or needs other credentials`, {
        next: advise`Check the name. For a private image, ${this.#credentialsAdvice()}. ${inTerminal('For one that you built, run `robonet image push`.')}`,
      });
    const message = `HTTP status ${String(statusCode)}`;
    if (!TRANSIENT_STATUSES.includes(statusCode)) throw new Error(message);
    throw new TransientError(message, { statusCode, retryAfterMs: retryAfterMsOf(headers, systemClock.wall()) ?? 0 });
  }
}

function continuesAt({ statusCode, headers }: IncomingMessage, from: number, size: number): boolean {
  const [, first, total] = /^bytes (\d+)-\d+\/(\d+|\*)$/i.exec(headers['content-range'] ?? '') ?? [];
  return statusCode === 206 && Number(first) === from && (total === '*' || Number(total) === size);
}

/** True if the body ends when the connection closes, so that a broken connection looks like a complete body. */
function endsWithConnection({ headers }: IncomingMessage): boolean {
  return headers['content-length'] === undefined && headers['transfer-encoding'] === undefined;
}

async function* bodyOf(response: IncomingMessage): AsyncGenerator<Uint8Array> {
  try {
    yield* response;
  } catch (cause) {
    throw new TransientError(`the connection broke (${messageOf(cause)})`, { cause });
  }
}
