/** What a node needs to provision others: the SSH key, and a compressed agent for each architecture. */
import { randomUUID } from 'node:crypto';
import { createReadStream, createWriteStream, existsSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import * as z from 'zod';
import { AGENT_BYTES_MAX } from '#agent/features/cluster/onboarding/public/limits.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { ensureDirectory, replaceFile } from '#core/node/disk.ts';
import { agentsFolderName } from '#provisioner/target/paths.ts';
import { type Architecture, type KeyPair, keyPair } from '../public/assignment.ts';

/**
 * The stored SSH key, the key that this node has proposed in a request, and in `sources` where the agent of each
 * architecture came from, so that an outdated agent is replaced.
 */
const saved = z.object({
  key: keyPair.optional(),
  proposedKey: keyPair.optional(),
  sources: z.record(z.string(), z.string()),
});

export class Materials {
  readonly agentsFolder: string;
  readonly #directory: string;
  readonly #file: StateFile;
  #saved: z.infer<typeof saved>;
  #packing: Promise<void> | undefined;

  constructor({ state, stateDirectory, directory }: Platform) {
    this.agentsFolder = join(stateDirectory, agentsFolderName);
    this.#directory = directory;
    this.#file = state.file({ name: 'colonize.json', isCache: true });
    this.#saved = this.#file.readJson((json) => saved.parse(json)).value ?? { sources: {} };
  }

  /** The public half of the key that this node has last used for the role. */
  get lastPublicKey(): string | undefined {
    return this.#saved.key?.public;
  }

  /** Returns the pair with this public key, or undefined if this node lacks it. */
  keyOf(publicKey: string): KeyPair | undefined {
    return [this.#saved.key, this.#saved.proposedKey].find((key) => key?.public === publicKey);
  }

  /** Saves the key of the approved role, unless it is saved already. */
  useKey(key: KeyPair): void {
    if (this.#saved.key?.public !== key.public) this.#save({ key });
  }

  /** Makes a key for a request, and returns its public half. The present key stays, because the request may be denied. */
  async proposeKey(): Promise<string> {
    const { utils } = (await import('ssh2')).default;
    for (;;) {
      const key = utils.generateKeyPairSync('ed25519', { comment: 'robonet-colonize' });
      // ssh2 cannot read a key of its own that begins with a zero byte.
      if (utils.parseKey(key.private) instanceof Error) continue;
      this.#save({ proposedKey: key });
      return key.public;
    }
  }

  /** Writes a file that only root can read, for an option of `provision`, and returns its path. */
  writePrivate(name: string, text: string): string {
    const path = join(this.#directory, name);
    replaceFile(path, Buffer.from(text), 0o600);
    return path;
  }

  has(arch: Architecture): boolean {
    return isOwn(arch) || existsSync(this.#pathOf(arch));
  }

  isFrom(arch: Architecture, source: string): boolean {
    return this.#saved.sources[arch] === source && existsSync(this.#pathOf(arch));
  }

  async *read(arch: Architecture): AsyncGenerator<Uint8Array> {
    if (!this.has(arch)) throw new Fault(ERROR_CODE.noAgentForArchitecture, `this node has no agent for ${arch}`);
    await this.packIfOwn(arch);
    yield* createReadStream(this.#pathOf(arch));
  }

  async packIfOwn(arch: Architecture): Promise<void> {
    if (!isOwn(arch) || this.isFrom(arch, buildIdentity.build)) return;
    this.#packing ??= pipeline(
      createReadStream(process.execPath),
      createGzip({ level: 1 }),
      (packed: AsyncIterable<Uint8Array>) => this.write(arch, packed, buildIdentity.build),
    ).finally(() => {
      this.#packing = undefined;
    });
    await this.#packing;
  }

  async write(arch: Architecture, chunks: AsyncIterable<Uint8Array>, source: string): Promise<void> {
    ensureDirectory(this.agentsFolder);
    const partial = join(this.agentsFolder, `${randomUUID()}.part`);
    try {
      await pipeline(limited(chunks), createWriteStream(partial, { flush: true }));
      await rename(partial, this.#pathOf(arch));
    } finally {
      await rm(partial, { force: true });
    }
    this.#save({ sources: { ...this.#saved.sources, [arch]: source } });
  }

  #pathOf(arch: Architecture): string {
    return join(this.agentsFolder, `robonet-linux-${arch}.gz`);
  }

  #save(change: Partial<z.infer<typeof saved>>): void {
    const next = { ...this.#saved, ...change };
    this.#file.writeJson(next);
    this.#saved = next;
  }
}

/** Whether the running executable is the agent for this architecture. */
export function isOwn(arch: Architecture): boolean {
  return buildIdentity.packaged && arch === process.arch;
}

async function* limited(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    if (bytes > AGENT_BYTES_MAX)
      throw new Fault(ERROR_CODE.noAgentForArchitecture, 'the file is too large for a compressed agent');
    yield chunk;
  }
}
