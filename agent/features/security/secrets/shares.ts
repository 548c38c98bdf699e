/**
 * Shares, which let further nodes read a secret's current value. A share wraps the key of the approved ciphertext, so
 * it cannot change the value. Any trusted node can write a share, so shares never choose the readers of the next value.
 */
import { secretTitle } from '#mesh/approvals/secret-titles.ts';
import type { KeyObject } from 'node:crypto';
import type * as z from 'zod';
import { rewrap } from '#agent/lib/secrets/envelope.ts';
import { envelope, type Envelope, key, type Reader } from '#agent/lib/secrets/schemas.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { Fault } from '#core/errors/fault.ts';
import { errors } from './errors.ts';
import { collectReaders } from './readers.ts';

/**
 * A secret's key, wrapped for one more reader. `of` identifies the secret's value by the ephemeral key of its approved
 * envelope.
 */
const share = envelope.pick({ ephemeralKey: true, readers: true }).extend({ of: key });

export class Shares {
  readonly #platform: Platform;
  /** The stored shares, under the keys `NAME/NODE`. */
  readonly #shares: FeatureStore<z.infer<typeof share>>;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#shares = platform.store.at('trusted/shares/', share).cached();
  }

  nodesOf(name: string, approved: Envelope): readonly string[] {
    const { entries } = this.#shares.local.list(`${name}/`);
    return entries
      .filter(({ value }) => value.of === approved.ephemeralKey)
      .map((entry) => entry.key.slice(name.length + 1));
  }

  /**
   * Returns the envelope with which this node can decrypt a secret: the approved envelope or, if this node has only a
   * share, an envelope built from that share.
   */
  ownEnvelope(name: string, approved: Envelope): Envelope {
    const self = this.#platform.members.self().aid;
    const own = this.#shares.local.get(`${name}/${self}`)?.value;
    if (own?.of !== approved.ephemeralKey || approved.readers.some(({ aid }) => aid === self)) return approved;
    return { ephemeralKey: own.ephemeralKey, readers: own.readers, ciphertext: approved.ciphertext };
  }

  async add(name: string, approved: Envelope, node: string, privateKey: KeyObject): Promise<void> {
    const nodes = [this.#platform.members.find(node)];
    for (const reader of await collectReaders(this.#platform, { nodes, areNamed: true, known: [] }))
      await this.addReader(name, approved, reader, privateKey);
  }

  /** Like `add`, but the caller decides whether the reader may have the secret. */
  async addReader(name: string, approved: Envelope, reader: Reader, privateKey: KeyObject): Promise<void> {
    const { members } = this.#platform;
    const shared = rewrap(name, this.ownEnvelope(name, approved), privateKey, reader);
    if (shared === undefined)
      throw new Fault(errors.secretNotReadable, `${members.self().name} cannot read ${secretTitle(name)}`);
    await this.#shares.put(`${name}/${reader.aid}`, {
      of: approved.ephemeralKey,
      ephemeralKey: shared.ephemeralKey,
      readers: shared.readers,
    });
  }
}
