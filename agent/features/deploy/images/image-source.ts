/** Where one image is pulled from: the mirrors of its registry in turn, and then the registry. */
import type { Platform } from '#agent/platform/feature.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { settings } from './contract.ts';
import type { Descriptor } from './public/manifests.ts';
import { parseMirrors } from './mirrors.ts';
import { type Reference, secretOf } from './reference.ts';
import { RegistryClient } from './registry-client.ts';

export class ImageSource {
  readonly #platform: Platform;
  readonly #signal: AbortSignal;
  readonly #registry: RegistryClient;
  /** The mirrors that have not failed during this pull. */
  readonly #mirrors: { readonly name: string; readonly client: RegistryClient }[];

  constructor(platform: Platform, reference: Reference, signal: AbortSignal) {
    this.#platform = platform;
    this.#signal = signal;
    this.#registry = this.#clientFor(reference, false);
    this.#mirrors = (parseMirrors(platform.config.read(settings).mirrors) ?? [])
      .filter(({ upstream }) => upstream === reference.registry)
      .map(({ registry, prefix, isPlain }) => ({
        name: registry,
        client: this.#clientFor({ ...reference, registry, repository: prefix + reference.repository }, isPlain),
      }));
  }

  resolve(known?: string): Promise<string> {
    return this.#ask((client) => client.resolve(known));
  }

  document(digest: string, kind: 'manifests' | 'blobs'): Promise<Buffer> {
    return this.#ask((client) => client.document(digest, kind));
  }

  /** Yields the bytes from `start` on. */
  async *layer(layer: Descriptor, start: number): AsyncGenerator<Uint8Array> {
    let position = start;
    try {
      for await (const chunk of this.#current().layer(layer, start)) {
        position += chunk.length;
        yield chunk;
      }
    } catch (error) {
      this.#dropMirrorOrThrow(error);
      yield* this.layer(layer, position);
    }
  }

  #ask<Result>(request: (client: RegistryClient) => Promise<Result>): Promise<Result> {
    return request(this.#current()).catch((error: unknown) => {
      this.#dropMirrorOrThrow(error);
      return this.#ask(request);
    });
  }

  #current(): RegistryClient {
    return this.#mirrors[0]?.client ?? this.#registry;
  }

  #dropMirrorOrThrow(error: unknown): void {
    const mirror = this.#mirrors.shift();
    if (mirror === undefined || this.#signal.aborted) throw error;
    this.#platform.log('warning', `a pull continues without the mirror ${mirror.name}: ${messageOf(error)}`);
  }

  /** Creates the client for a registry or mirror. Each server receives only its own credentials. */
  #clientFor(reference: Reference, isPlain: boolean): RegistryClient {
    const platform = this.#platform;
    const credentials = async (): Promise<string | undefined> => {
      const secrets = await platform.use('secrets');
      // A node without the secret can still fetch public images.
      const isReader = secrets.readers(secretOf(reference)).includes(platform.members.self().aid);
      return isReader ? secrets.read(secretOf(reference), `images from ${reference.registry}`) : undefined;
    };
    const { insecure, proxy } = platform.config.read(settings);
    return new RegistryClient(reference, {
      insecure: isPlain ? [reference.registry] : insecure.split(/[\s,]+/),
      httpsProxy: proxy || undefined,
      credentials,
      signal: this.#signal,
    });
  }
}
