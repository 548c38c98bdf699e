/** A write makes its chunks durable first and its record last, so no reader sees a partial object. */
import { Semaphore } from 'async-mutex';
import { createHash } from 'node:crypto';
import { Fault } from '#core/errors/fault.ts';
import { releaseBlock } from '#core/node/block-pool.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { memoryBudget } from '#core/node/memory-budget.ts';
import { batchesOf, forEachLimited } from '#agent/platform/control/concurrency.ts';
import type { Context } from './context.ts';
import { errors } from '#agent/features/storage/objects/public/errors.ts';
import { OBJECT_LIMITS as LIMITS } from '#agent/features/storage/objects/public/limits.ts';
import { rank } from './placement.ts';
import type { Claim } from './protocol.ts';
import type { Pieces, SealedRecord } from '#agent/features/storage/objects/public/sealed-record.ts';
import type { Reader } from './reader.ts';
import { IdSeries } from './record-ids.ts';
import {
  type ChunkReference,
  chunksOf,
  encodeChunks,
  type Summary,
  UPLOADS_PREFIX,
  type Version,
  writerOf,
} from '#agent/features/storage/objects/public/version.ts';
import { refuseInDryRun } from '#agent/platform/control/dry-run.ts';

export const CLAIMS_PER_REQUEST = 1_000;
const NOTHING = new Uint8Array(0);

export interface Author {
  readonly name: string;
  readonly via?: Summary['via'];
  /** Set if the author is an operator, with the signature that proves it to other nodes if there is one. */
  readonly operator?: string | undefined;
  readonly proof?: string | undefined;
}

export interface WriteOptions {
  readonly author?: Author | undefined;
  readonly metadata?: Readonly<Record<string, string>>;
  readonly acceptRisk?: boolean;
  /** Returns the attributes to store with the version, as plain JSON. Called after the last byte. */
  readonly attributes?: () => object;
}

export interface PutOptions extends WriteOptions {
  /** Runs after the last byte, with the MD5 in hex. If it throws, nothing is stored. */
  readonly verify?: (md5: string) => void;
  /** True for a part of a multipart upload. Parts are never inline, so that they can be joined. */
  readonly isPart?: boolean;
  /**
   * Lets the write use part of the disks' reserved space. Set it for a write that is needed to read from or to prune a
   * full store.
   */
  readonly useReserve?: boolean;
}

export interface CopyOptions extends WriteOptions {
  readonly etag: string;
  readonly conflict?: { readonly id: string; readonly loser: Summary };
}

/** The name of the `Cluster` method that lists the nodes that can take a write. */
type Takers = 'accepting' | 'acceptingSmall' | 'writable';

type Content = Pick<Version, 'content' | 'isInline' | 'size' | 'etag' | 'copies'> & Partial<Version>;

export class Writer {
  readonly #context: Context;
  readonly #reader: Reader;
  readonly #open: Set<string>;
  readonly #ids: IdSeries;
  readonly #slots = new Semaphore(memoryBudget().uploadChunksMax);

  /** `open` holds the ids of the writes under way, which protects their claims. */
  constructor(context: Context, reader: Reader, open: Set<string>) {
    this.#context = context;
    this.#reader = reader;
    this.#open = open;
    this.#ids = new IdSeries(
      (bytes) => context.env.randomHex(bytes),
      (id) => context.log.stateOf(id) !== 'unknown',
    );
  }

  /** Stores the body as a new version of the name. The caller must not reuse the body's buffers. */
  put(
    name: string,
    body: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    options: PutOptions = {},
  ): Promise<Summary> {
    const { useReserve = false, acceptRisk = false } = options;
    return this.#write(name, options, useReserve ? 'writable' : 'acceptingSmall', async (id, needed) => {
      const { chunkBytes, inlineBytesMax } = this.#context.env.policy();
      const { uploadChunksMax } = memoryBudget();
      const md5 = createHash('md5');
      const chunks: ChunkReference[] = [];
      const inFlight: Promise<number>[] = [];
      let pending: Uint8Array[] = [];
      let size = 0;
      let pendingBytes = 0;
      let copies = this.#context.cluster.copiesWanted();
      const flush = async (): Promise<void> => {
        if (chunks.length === 0 && !useReserve) await this.#admit('accepting', acceptRisk);
        if (inFlight.length >= uploadChunksMax) copies = Math.min(copies, (await inFlight.shift()) ?? copies);
        await this.#slots.acquire();
        const chunk = this.#context.keys.active.sealChunk(pending);
        chunks.push({ id: chunk.id, size: pendingBytes });
        pending = [];
        pendingBytes = 0;
        const placing = this.#place([id, chunk.id], chunk.data, needed, [], useReserve).finally(() =>
          this.#slots.release(),
        );
        placing.catch(() => undefined); // awaited through `inFlight`
        inFlight.push(placing);
      };
      for await (const piece of body) {
        size += piece.length;
        checkSize(size, chunks.length);
        md5.update(piece);
        for (let at = 0; at < piece.length;) {
          const part = piece.subarray(at, at + chunkBytes - pendingBytes);
          pending.push(part);
          pendingBytes += part.length;
          at += part.length;
          if (pendingBytes === chunkBytes) await flush();
        }
      }
      const etag = md5.digest('hex');
      options.verify?.(etag);
      if (size <= inlineBytesMax && options.isPart !== true)
        return { content: Buffer.concat(pending), isInline: true, size, etag, copies };
      if (pendingBytes > 0) await flush();
      return {
        content: encodeChunks(chunks),
        isInline: false,
        size,
        etag,
        copies: Math.min(copies, ...(await Promise.all(inFlight))),
      };
    });
  }

  /** Joins existing versions into a new one without moving data. Only a single source may be inline. */
  copy(name: string, sources: readonly Summary[], options: CopyOptions): Promise<Summary> {
    const { etag, conflict } = options;
    const loser = conflict?.loser;
    const origin = loser && {
      time: loser.time,
      writer: loser.writer,
      writerName: loser.writerName,
      replaces: {},
      conflictOf: loser.name,
    };
    const fill = async (id: string, needed: number): Promise<Content> => {
      const chunks: ChunkReference[] = [];
      const size = sources.reduce((sum, source) => sum + source.size, 0);
      for (const source of sources) {
        const version = await this.#reader.load(source);
        if (version.isInline)
          return {
            ...origin,
            content: version.content,
            isInline: true,
            size,
            etag,
            copies: this.#context.cluster.copiesWanted(),
          };
        for (const chunk of chunksOf(version)) chunks.push(chunk);
        checkSize(size, chunks.length);
      }
      return {
        ...origin,
        content: encodeChunks(chunks),
        isInline: false,
        size,
        etag,
        copies: await this.#claim(id, chunks, needed, name),
      };
    };
    return this.#write(name, options, 'writable', fill, conflict?.id);
  }

  remove(name: string, options: WriteOptions = {}): Promise<Summary> {
    const copies = this.#context.cluster.copiesWanted();
    return this.#write(name, options, 'writable', () =>
      Promise.resolve({ content: NOTHING, isInline: true, size: 0, etag: '', copies, deleted: true }),
    );
  }

  /** Hides versions, in the given order. Each holder decides when it frees them. */
  async purge(ids: readonly string[], { acceptRisk = false, author }: WriteOptions = {}): Promise<void> {
    const { env, keys } = this.#context;
    const needed = await this.#admit('writable', acceptRisk);
    const by = {
      node: writerOf(env.self),
      author: author?.name,
      statedOperator: author?.operator,
      via: author?.via,
      at: env.now(),
    };
    for (const batch of batchesOf(ids, CLAIMS_PER_REQUEST)) {
      const records = batch.map((id) => ({ ...keys.root.purgeRecord(id), by }));
      await this.#publish(records, needed, author);
    }
  }

  async #write(
    name: string,
    { metadata = {}, acceptRisk = false, author, attributes }: WriteOptions,
    kind: Takers,
    fill: (id: string, needed: number) => Promise<Content>,
    sharedId?: string,
  ): Promise<Summary> {
    const { env, keys, catalog, cluster, database, log } = this.#context;
    if (Buffer.byteLength(Object.entries(metadata).flat().join('')) > LIMITS.metadataBytesMax)
      throw new Fault(
        errors.invalidFileStoreRequest,
        `the metadata of "${name}" has more than ${LIMITS.metadataBytesMax} bytes`,
      );
    const needed = await this.#admit(kind, acceptRisk);
    const id = sharedId ?? this.#ids.next(env.now(), name.startsWith(UPLOADS_PREFIX));
    this.#open.add(id);
    try {
      const content = await fill(id, needed).catch(async (error: unknown) => {
        // Frees the chunks. Another node may still complete a write with a shared id.
        if (sharedId === undefined) await database.commit(() => log.free(id)).catch(env.onError);
        throw error;
      });
      const latest = catalog.latest(name);
      const version: Version = {
        id,
        name,
        time: Math.max(cluster.clock.now(env.members()), (latest?.time ?? 0) + 1),
        writer: writerOf(env.self),
        writerName: env.members().find((member) => member.id === env.self)?.name ?? env.self,
        ...(author && { author: author.name }),
        ...(author?.operator !== undefined && { statedOperator: author.operator }),
        ...(author?.via && { via: author.via }),
        replaces: latest === undefined ? {} : { ...latest.replaces, [latest.writer]: latest.time },
        deleted: false,
        metadata,
        ...(attributes && { attributes: JSON.parse(JSON.stringify(attributes())) as object }),
        conflictOf: null,
        ...content,
        copies: Math.min(content.copies, this.#context.cluster.writable().length),
      };
      const record = keys.active.sealRecord(version, Buffer.from(env.randomHex(12), 'hex'));
      return { ...version, copies: Math.min(version.copies, await this.#publish([record], needed, author, version)) };
    } finally {
      this.#open.delete(id);
    }
  }

  /**
   * Throws if too few nodes can take a write, before anything is written. Returns the number of copies that the write
   * needs.
   */
  async #admit(kind: Takers, acceptRisk: boolean): Promise<number> {
    refuseInDryRun('change a stored file');
    const { env, cluster, replicator } = this.#context;
    const needed = cluster.copiesNeeded(acceptRisk);
    if (cluster.peer(env.self).report?.state === 'read-only')
      throw new Fault(errors.fileStoreDiskUnwritable, `${env.disk.description} is read-only`);
    if (cluster[kind]().length >= needed) return needed;
    await replicator.pullAll();
    const able = cluster[kind]().map(({ id }) => id);
    if (able.length < needed) throw cluster.tooFew(able, needed);
    return needed;
  }

  /**
   * Commits records locally and pushes them to the other nodes. Returns the number of nodes on which they are durable.
   */
  async #publish(
    records: readonly SealedRecord[],
    needed: number,
    author: Author | undefined,
    version?: Version,
  ): Promise<number> {
    const { env, database, log, cluster, replicator } = this.#context;
    const source = { kind: 'own', from: env.self, operator: author?.operator } as const;
    const local = database.commit(() => records.forEach((record) => log.apply(record, source, version)));
    // Holders keep claims only while the writer has the write open or has its record.
    if (version?.isInline === false) await local;
    const own = cluster.isDraining() ? [] : [env.self];
    const [others] = await Promise.all([
      replicator.push(records, cluster.copiesWanted() - own.length, author?.proof),
      local,
    ]);
    const stored = [...own, ...others];
    if (stored.length < needed)
      throw cluster.tooFew(stored, needed, 'The change is on too few nodes. It takes effect unless they are lost.');
    return stored.length;
  }

  /** Stores a chunk on its best nodes, and on the next in rank for each that fails. Releases `data`, and returns its copies. */
  async #place(claim: Claim, data: Pieces, needed: number, holders: string[], useReserve = false): Promise<number> {
    const { cluster } = this.#context;
    const full = useReserve ? cluster.writable().filter(({ report }) => report.state !== 'ok') : [];
    const candidates = [...rank(claim[1], cluster.accepting()), ...rank(claim[1], full)].filter(
      ({ id }) => !holders.includes(id),
    );
    let unanswered = 0;
    const placeOne = async (): Promise<void> => {
      for (let node = candidates.shift(); node !== undefined; node = candidates.shift()) {
        const response = await cluster.call(node.id, 'put', { claim, useReserve }, data);
        if (response === undefined) unanswered += 1;
        else if (response.value) return void holders.push(node.id);
      }
    };
    await Promise.all(Array.from({ length: cluster.copiesWanted() - holders.length }, placeOne));
    // A request without an answer may still be sending the data.
    if (unanswered === 0) data.forEach(releaseBlock);
    if (holders.length >= needed) return holders.length;
    await this.#context.replicator.pullAll();
    throw cluster.tooFew(holders, needed);
  }

  /** Claims existing chunks for a new record. Returns the copies of the least replicated one. */
  async #claim(record: string, chunks: readonly ChunkReference[], needed: number, name: string): Promise<number> {
    const { cluster } = this.#context;
    let copies = cluster.copiesWanted();
    for (const ids of batchesOf([...new Set(chunks.map(({ id }) => id))], CLAIMS_PER_REQUEST)) {
      const claims = ids.map((id): Claim => [record, id]);
      const nodes = cluster.writable().map(({ id }) => id);
      const responses = await Promise.all(nodes.map((node) => cluster.call(node, 'claim', { claims })));
      await forEachLimited([...claims.entries()], LIMITS.transferWindow, async ([index, claim]) => {
        const holders = nodes.filter((_, position) => responses[position]?.value[index] === true);
        if (holders.length < needed) {
          const chunk = await this.#reader.fetch(claim[1]);
          if (chunk === undefined) throw this.#reader.unavailable(name);
          await this.#place(claim, chunk.sealed, needed, holders);
        }
        copies = Math.min(copies, holders.length);
      });
    }
    return copies;
  }
}

function checkSize(bytes: number, chunks: number): void {
  if (bytes > LIMITS.objectBytesMax || chunks > LIMITS.chunksMax)
    throw new Fault(
      errors.invalidFileStoreRequest,
      `an object can have at most ${formatBytes(LIMITS.objectBytesMax)}`,
      {
        next: 'Split the file.',
      },
    );
}
