/** Reads versions and chunks from whichever node has an intact copy. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { releaseBlock } from '#core/node/block-pool.ts';
import type { Context } from './context.ts';
import { errors } from '#agent/features/storage/objects/public/errors.ts';
import { OBJECT_LIMITS as LIMITS } from '#agent/features/storage/objects/public/limits.ts';
import { rank } from './placement.ts';
import type { Pieces, SealedRecord } from '#agent/features/storage/objects/public/sealed-record.ts';
import { chunksOf, type Summary, type Version } from '#agent/features/storage/objects/public/version.ts';

export interface Chunk {
  readonly sealed: Pieces;
  readonly plain: Pieces;
}

export class Reader {
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Decrypts and returns a version's record. A damaged local record is replaced with another node's. */
  async load({ id, name }: Summary): Promise<Version> {
    const { log, keys, cluster, database, holder } = this.#context;
    const bodyOf = (record: SealedRecord | undefined): Uint8Array | undefined =>
      record?.purged === false ? record.body : record?.hidden;
    const own = bodyOf(log.read(id));
    if (own === undefined) throw new Fault(errors.storedFileNotFound, `this version of "${name}" has been purged`);
    const local = keys.openRecord({ id, purged: false, body: own });
    if (local !== undefined) return local;
    for (const node of cluster.reachable()) {
      const body = bodyOf((await cluster.call(node.id, 'fetch', { ids: [id] }))?.value.records[0]);
      const version = body === undefined ? undefined : keys.openRecord({ id, purged: false, body });
      if (body === undefined || version === undefined) continue;
      await database.commit(() => {
        log.replaceDamaged(id, body);
        holder.countDamage();
      });
      return version;
    }
    throw this.unavailable(name);
  }

  /**
   * Streams the bytes of a version from `offset` to `end`, verifying each chunk first. The caller may release the
   * buffers.
   */
  async *read(version: Version, offset: number, end: number): AsyncGenerator<Uint8Array> {
    if (version.isInline && offset < end) yield version.content.subarray(offset, end);
    const window: { readonly start: number; readonly chunk: Promise<Pieces | undefined> }[] = [];
    const references = chunksOf(version);
    for (let position = 0; ;) {
      while (window.length < LIMITS.transferWindow && position < end) {
        const next = references.next();
        if (next.done === true) break;
        if (position + next.value.size > offset) {
          const chunk = this.fetch(next.value.id).then((fetched) => {
            fetched?.sealed.forEach(releaseBlock);
            return fetched?.plain;
          });
          chunk.catch(() => undefined); // awaited below, unless the reader leaves
          window.push({ start: position, chunk });
        }
        position += next.value.size;
      }
      const first = window.shift();
      if (first === undefined) return;
      const plain = await first.chunk;
      if (plain === undefined) throw this.unavailable(version.name);
      let at = first.start;
      for (const piece of plain) {
        const isWhole = at >= offset && at + piece.length <= end;
        if (isWhole) yield piece;
        else if (at + piece.length > offset && at < end) yield piece.subarray(Math.max(0, offset - at), end - at);
        at += piece.length;
      }
    }
  }

  /** Fetches a chunk from any node. Undefined if no reachable node has an intact copy. */
  async fetch(id: string): Promise<Chunk | undefined> {
    const first = await this.#race(id);
    if (first !== undefined) return first;
    // The chunk may have moved during the search, or a node may have come back.
    await this.#context.replicator.pullAll();
    return this.#race(id);
  }

  /**
   * Fetches and decrypts a chunk from one node, or returns undefined. A node that returns altered data is told to drop
   * its copy.
   */
  async fetchFrom(node: string, id: string): Promise<Chunk | undefined> {
    const { cluster, keys } = this.#context;
    const response = await cluster.call(node, 'get', { chunk: id });
    if (response?.value !== true) return undefined;
    const sealed = response.data ?? [];
    const plain = keys.openChunk(id, sealed);
    if (plain !== undefined) return { sealed, plain };
    if (!keys.lacksKeys) await cluster.call(node, 'reject', { chunk: id });
    return undefined;
  }

  unavailable(name: string): Fault {
    const { env, cluster } = this.#context;
    const denial = cluster.denial();
    if (denial !== undefined) return new Fault(ERROR_CODE.nodeNotPermitted, denial);
    const offline = env.members().filter(({ id }) => cluster.peer(id).absentSince !== null);
    const hint = offline.length === 0 ? '' : `; unreachable: ${offline.map((node) => node.name).join(', ')}`;
    return new Fault(errors.noIntactCopy, `a part of "${name}" has no intact copy on the reachable nodes${hint}`);
  }

  /** Asks the likely holders in turn, without waiting long for one that is silent. */
  #race(id: string): Promise<Chunk | undefined> {
    const { env, cluster, holder } = this.#context;
    const priority = (node: string): number =>
      node === env.self ? (holder.holds(id) ? 0 : 3) : cluster.peer(node).isSlow ? 2 : 1;
    const nodes = rank(id, cluster.reachable())
      .map((node) => node.id)
      .sort((a, b) => priority(a) - priority(b));
    return new Promise((resolve) => {
      let asking = 0;
      const askNext = (): void => {
        const node = nodes.shift();
        if (node === undefined) return asking === 0 ? resolve(undefined) : undefined;
        asking += 1;
        const hedge = (): void => {
          if (env.isWorthAwaiting?.(node) === true) {
            cancel = env.after(LIMITS.hedgeMs, hedge);
            return;
          }
          cluster.peer(node).isSlow = true;
          askNext();
        };
        let cancel = env.after(LIMITS.hedgeMs, hedge);
        void this.fetchFrom(node, id).then((chunk) => {
          cancel();
          asking -= 1;
          if (chunk === undefined) return askNext();
          nodes.length = 0;
          resolve(chunk);
        });
      };
      askNext();
    });
  }
}
