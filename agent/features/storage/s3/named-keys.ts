/** Keys for single programs. No secret is stored: it derives from the store's key and from the key's limits, so changing the record gives another secret. */
import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import type { Objects } from '#agent/features/storage/objects/public/interface.ts';
import { authorSchema } from '#agent/platform/authority/author.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { type Dependant, dependsOn, type Holder } from '#agent/platform/authority/dependants.ts';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { endOfHolders } from '#agent/platform/authority/key-holders.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { advise } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { errors, type KeyView } from './contract.ts';
import type { Credentials, Key } from './credentials.ts';
import { S3_LIMITS as LIMITS } from './public/limits.ts';
import { S3Error } from './public/s3-error.ts';

const record = z.object({
  id: z.string(),
  buckets: z.array(z.string()),
  readOnly: z.boolean(),
  source: z.string(),
  /** The key's secret XOR the derived secret. Set only for a key that was restored from a backup. */
  mask: z.string().optional(),
  author: authorSchema,
});
type KeyRecord = z.infer<typeof record>;
type Wanted = Pick<KeyView, 'name' | 'readOnly'> & {
  readonly buckets: readonly string[];
  readonly credentials?: Credentials | undefined;
};

const subjectOf = (name: string, { id, buckets, readOnly, source }: Omit<KeyRecord, 'author'>): string =>
  `s3 key ${JSON.stringify([name, id, buckets, readOnly, source])}`;
const removal = (name: string): Remedy =>
  remedy('discards', `store s3-key remove ${name}`, ['s3.remove-key', { name }]);

function xor(secret: string, mask: string): string {
  const maskBytes = Buffer.from(mask, 'hex');
  return Buffer.from(Buffer.from(secret, 'hex').map((byte, index) => byte ^ (maskBytes[index] ?? 0))).toString('hex');
}

export class NamedKeys {
  readonly #platform: Platform;
  readonly #objects: Objects;
  readonly #records: FeatureStore<KeyRecord>;

  constructor(platform: Platform, objects: Objects) {
    this.#platform = platform;
    this.#objects = objects;
    this.#records = platform.store.at('trusted/named-keys/', record).cached();
  }

  list(): KeyView[] {
    return this.#all().map(({ key, value }) => this.#view(key, value));
  }

  async add(
    { name, buckets, readOnly, credentials }: Wanted,
    principal: Principal,
    isDryRun: boolean,
  ): Promise<(KeyView & { readonly secretAccessKey: string }) | null> {
    const { authority } = this.#platform;
    const taken = new Fault(errors.s3KeyRefused, `there is already an S3 key '${name}'`, {
      next: `Choose another name, or run \`${removal(name).command}\`.`,
    });
    if ((await this.#records.get(name)) !== undefined) throw taken;
    if (this.#all().length >= LIMITS.keysMax)
      throw new Fault(errors.s3KeyRefused, `a mesh has at most ${LIMITS.keysMax} S3 keys`);
    const holder = this.#all().find(({ value }) => value.id === credentials?.accessKeyId);
    if (holder !== undefined) throw new Fault(errors.s3KeyRefused, `the S3 key '${holder.key}' has that access key`);
    if (isDryRun) return null;
    const limits = {
      id: credentials?.accessKeyId ?? `RK${randomBytes(9).toString('hex').toUpperCase()}`,
      buckets: [...buckets],
      readOnly,
      source: await this.#objects.activeKey(),
    };
    const value: KeyRecord = {
      ...limits,
      author: authority.sign(authority.forAdminWork(principal), subjectOf(name, limits)),
    };
    if (credentials !== undefined) value.mask = xor(credentials.secretAccessKey, await this.#secretOf(name, value));
    if (!(await this.#records.as(principal).put(name, value, { ifRevision: 0 })).succeeded) throw taken;
    authority.record(principal, { code: 'S3_KEY_CHANGED', text: `the S3 key ${name} was added` });
    return { ...this.#view(name, value), secretAccessKey: await this.#secretOf(name, value) };
  }

  async remove(name: string, principal: Principal, isDryRun: boolean): Promise<KeyView> {
    const entry = await this.#records.get(name);
    if (entry === undefined) throw new Fault(errors.s3KeyRefused, `there is no S3 key '${name}'`);
    if (!isDryRun) {
      await this.#records.as(principal).delete(name);
      this.#platform.authority.record(principal, { code: 'S3_KEY_CHANGED', text: `the S3 key ${name} was removed` });
    }
    return this.#view(name, entry.value);
  }

  /**
   * Returns the named key with this access key id, or undefined if there is none. Throws if the key is no longer valid.
   */
  async find(accessKeyId: string): Promise<Key | undefined> {
    const entry = this.#all().find(({ value }) => value.id === accessKeyId);
    if (entry === undefined) return undefined;
    const { name, buckets, readOnly, ended } = this.#view(entry.key, entry.value);
    if (ended !== null) throw new S3Error('AccessDenied', 'The key has ended. See `robonet status`.');
    return {
      name,
      accessKeyId,
      secretAccessKey: await this.#secretOf(name, entry.value),
      buckets: buckets.length === 0 ? undefined : buckets,
      readOnly,
    };
  }

  dependants(holder: Holder): Dependant[] {
    return this.#all().flatMap(({ key, value }) => {
      const ends = dependsOn(value.author, holder);
      const isKnown = this.#objects.hasKey(holder.node, value.source);
      return ends || isKnown ? { what: `the S3 key ${key}`, ends, next: removal(key).command } : [];
    });
  }

  problems(): Problem[] {
    return this.#all().flatMap(({ key: name, value }): Problem[] => {
      const { ended } = this.#view(name, value);
      const common = {
        severity: 'warning',
        scope: 'mesh',
        subject: name,
        ...advise`Run ${removal(name)}, and add it again.`,
      } as const;
      if (ended !== null)
        return [{ ...common, code: 'S3_CREDENTIALS_ENDED', text: `the S3 key ${name} is refused: ${ended}` }];
      return this.#objects.isExposed(value.source)
        ? [{ ...common, code: 'S3_CREDENTIALS', text: `a node that was removed knows the S3 key ${name}` }]
        : [];
    });
  }

  #all(): readonly { readonly key: string; readonly value: KeyRecord }[] {
    return this.#records.local.list('').entries;
  }

  #view(name: string, value: KeyRecord): KeyView {
    const { id: accessKeyId, buckets, readOnly, author } = value;
    const ended = endOfHolders(this.#platform.authority, [author], subjectOf(name, value));
    return { name, accessKeyId, buckets, readOnly, author: author.name, createdAt: author.at, ended };
  }

  /**
   * Derives a named key's secret. The author's signature is an input, so that nobody can revive a revoked key by
   * signing its record again.
   */
  async #secretOf(name: string, value: KeyRecord): Promise<string> {
    const derived = await this.#objects.deriveSecret(
      `${subjectOf(name, value)} ${value.author.signature}`,
      value.source,
    );
    return xor(Buffer.from(derived).toString('hex', 0, 20), value.mask ?? '');
  }
}
