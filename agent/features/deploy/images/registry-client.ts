/** Pulls from one repository, as the OCI distribution specification and Docker's token authentication describe. */
import type { IncomingMessage } from 'node:http';
import * as z from 'zod';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { sendOutgoing } from '#core/node/outgoing.ts';
import { errors } from './errors.ts';
import { IMAGE_LIMITS as LIMITS } from './limits.ts';
import { type Descriptor, digestOf, MANIFEST_TYPES, parseDocument, readAll, verified } from './manifests.ts';
import { DOCKER_HUB, type Reference, secretOf } from './reference.ts';

const REDIRECTS = [301, 302, 303, 307, 308];
const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|\[::1\])(?::\d+)?$/;
const tokenResponse = z.object({ token: z.string().optional(), access_token: z.string().optional() });

interface Options {
  /** Registries that are reached without TLS, besides those on loopback. */
  readonly insecure: readonly string[];
  /** `USER:PASSWORD`, if there is a secret. */
  credentials(): Promise<string | undefined>;
  readonly signal: AbortSignal;
}

export class RegistryClient {
  readonly #reference: Reference;
  readonly #options: Options;
  readonly #origin: string;
  /** Fetching a manifest counts against Docker Hub's rate limit. */
  readonly #documents = new Map<string, Buffer>();
  #authorization: string | undefined;

  constructor(reference: Reference, options: Options) {
    const { registry } = reference;
    this.#reference = reference;
    this.#options = options;
    const scheme = LOOPBACK.test(registry) || options.insecure.includes(registry) ? 'http' : 'https';
    this.#origin = new URL(`${scheme}://${registry === DOCKER_HUB ? 'registry-1.docker.io' : registry}`).origin;
  }

  /** The digest that the tag stands for now. Whether that is still `known` is asked with HEAD, which Docker Hub's rate limit does not count. */
  async resolve(known?: string): Promise<string> {
    const { target } = this.#reference;
    if (target.startsWith('sha256:')) return target;
    if (known !== undefined) {
      // The GET below reports any failure.
      const response = await this.#request(`manifests/${target}`, 'HEAD').catch(() => undefined);
      if (response?.destroy().statusCode === 200 && response.headers['docker-content-digest'] === known) return known;
    }
    const bytes = await readAll(this.#read(`manifests/${target}`));
    this.#documents.set(digestOf(bytes), bytes);
    return digestOf(bytes);
  }

  async document(digest: string, kind: 'manifests' | 'blobs'): Promise<Buffer> {
    const bytes =
      this.#documents.get(digest) ??
      (await readAll(verified(this.#read(`${kind}/${digest}`), digest, LIMITS.documentBytesMax)));
    this.#documents.set(digest, bytes);
    return bytes;
  }

  /** The caller verifies it. */
  layer({ digest }: Descriptor): AsyncIterable<Uint8Array> {
    return this.#read(`blobs/${digest}`);
  }

  async #request(path: string, method: 'GET' | 'HEAD'): Promise<IncomingMessage> {
    const url = new URL(`/v2/${this.#reference.repository}/${path}`, this.#origin);
    const { response, origin } = await this.#follow(url, this.#authorization, method);
    // Also when a token has expired. A server to which the registry redirects must not choose where credentials go.
    if (response.statusCode !== 401 || origin !== this.#origin) return response;
    await this.#authenticate(response.destroy().headers['www-authenticate'] ?? '');
    return (await this.#follow(url, this.#authorization, method)).response;
  }

  async *#read(path: string): AsyncGenerator<Uint8Array> {
    try {
      yield* this.#accepted(await this.#request(path, 'GET'));
    } catch (error) {
      if (isFault(error) || this.#options.signal.aborted) throw error;
      const { registry } = this.#reference;
      const isPlain = (error as NodeJS.ErrnoException).code === 'EPROTO';
      const next = `If it has no TLS, run \`robonet config set images.insecure ${registry}\`.`;
      throw new Fault(errors['RN-IMAGE-005'], `the registry ${registry} is unavailable: ${messageOf(error).trim()}`, {
        cause: error,
        ...(isPlain && { next }),
      });
    }
  }

  async #authenticate(challenge: string): Promise<void> {
    const credentials = await this.#options.credentials();
    const basic = credentials === undefined ? undefined : `Basic ${Buffer.from(credentials.trim()).toString('base64')}`;
    if (!/^bearer\s/i.test(challenge)) {
      this.#authorization = basic;
      return;
    }
    const parameters = new Map(
      [...challenge.matchAll(/(\w+)=(?:"([^"]*)"|([^\s,]*))/g)].map(([, key = '', a, b]) => [
        key.toLowerCase(),
        a ?? b ?? '',
      ]),
    );
    const realm = new URL(parameters.get('realm') ?? '');
    if (parameters.has('service')) realm.searchParams.set('service', parameters.get('service') ?? '');
    realm.searchParams.set('scope', `repository:${this.#reference.repository}:pull`);
    const { response } = await this.#follow(realm, basic);
    const { token, access_token: other } = parseDocument(
      tokenResponse,
      await readAll(this.#accepted(response)),
      "the registry's token",
    );
    this.#authorization = `Bearer ${token ?? other ?? ''}`;
  }

  /** Only the first origin gets the credentials. */
  async #follow(
    first: URL,
    authorization: string | undefined,
    method: 'GET' | 'HEAD' = 'GET',
  ): Promise<{ readonly response: IncomingMessage; readonly origin: string }> {
    let url = first;
    for (let redirects = 0; redirects <= LIMITS.redirectsMax; redirects += 1) {
      if (url.protocol !== 'https:' && this.#origin.startsWith('https:'))
        throw new Error(`it refers to ${url.origin}, which has no TLS`);
      const headers = {
        accept: MANIFEST_TYPES.join(', '),
        'user-agent': 'roboNet',
        ...(authorization !== undefined && url.origin === first.origin && { authorization }),
      };
      const response = await sendOutgoing(url, {
        method,
        headers,
        signal: this.#options.signal,
        idleMs: LIMITS.idleMsMax,
      });
      const { statusCode = 0, headers: received } = response;
      if (!REDIRECTS.includes(statusCode) || received.location === undefined) return { response, origin: url.origin };
      response.destroy();
      url = new URL(received.location, url);
    }
    throw new Error('too many redirects');
  }

  #accepted(response: IncomingMessage): AsyncIterable<Uint8Array> {
    const { statusCode = 0, headers } = response;
    const { registry, name } = this.#reference;
    if (statusCode === 200) return response;
    response.destroy();
    const store = `store USER:PASSWORD with \`robonet secret set ${secretOf(this.#reference)}\` for the node that you are connected to`;
    if (statusCode === 404) throw new Fault(errors['RN-IMAGE-001'], `the image ${name} does not exist`);
    if (statusCode === 401 || statusCode === 403)
      throw new Fault(errors['RN-IMAGE-004'], `the image ${name} does not exist, or needs other credentials`, {
        next: `Check the name. For a private image, ${store}. For one that you built, run \`robonet image push\`.`,
      });
    const wait = /^\d+$/.test(headers['retry-after'] ?? '') ? `in ${headers['retry-after'] ?? ''} seconds` : 'later';
    if (statusCode === 429)
      throw new Fault(errors['RN-IMAGE-003'], `the rate limit of ${registry} is reached`, {
        next: `Try again ${wait}, or ${store}.`,
      });
    throw new Error(`HTTP status ${String(statusCode)}`);
  }
}
