/** The operations on stored objects, for the API and for other features. Callers validate names. */
import { createHash } from 'node:crypto';
import { Fault } from '#core/errors/fault.ts';
import { type ObjectPage, type UploadId, type Part, AMENDMENTS } from './public/store-types.ts';
import { type KeptAttributes, keptAttributes, type Location } from './contract.ts';
import type { ObjectInfo } from './public/object-info.ts';
import type { Entry, Page } from './public/catalog-entry.ts';
import type { PageRequest } from './engine/catalog.ts';
import { errors, notFound } from './public/errors.ts';
import { OBJECT_LIMITS as LIMITS } from './public/limits.ts';
import type { Unlocked } from './engine/storage-node.ts';
import { type Summary, SYSTEM_PREFIX, UPLOADS_PREFIX, writerOf } from './public/version.ts';
import type { Author, PutOptions, WriteOptions } from './engine/writer.ts';

export type Body = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

const HEADS_PREFIX = `${UPLOADS_PREFIX}heads/`;
const headOf = ({ name, upload }: UploadId): string => HEADS_PREFIX + name + SYSTEM_PREFIX + upload;
const partsOf = ({ upload }: UploadId): string => `${UPLOADS_PREFIX}parts/${upload}/`;
const partOf = (id: UploadId, number: number): string => partsOf(id) + String(number).padStart(5, '0');

/** A complete view of the store for one request. */
export class ObjectStore {
  readonly #node: Unlocked;
  readonly #author: Author | undefined;

  /** `author` is recorded in each version and purge that this object makes. */
  constructor(node: Unlocked, author?: Author) {
    this.#node = node;
    this.#author = author;
  }

  async put(name: string, body: Body, options: PutOptions = {}): Promise<ObjectInfo> {
    return this.#written(await this.#node.writer.put(name, body, { ...options, author: this.#author }));
  }

  /** Whether a write would be refused for lack of room. */
  isFull(): boolean {
    const { cluster } = this.#node;
    return cluster.accepting().length < cluster.copiesNeeded(false);
  }

  has(name: string): boolean {
    return this.#find(name) !== undefined;
  }

  /**
   * Describes a stored file, or returns undefined if there is none. With `version`, the result may be a deletion
   * marker.
   */
  stat(name: string, version?: string): ObjectInfo | undefined {
    const entry = this.#find(name, version);
    return entry === undefined ? undefined : this.#describe([entry])[0];
  }

  async *read(
    { name, version }: { readonly name: string; readonly version?: string | undefined },
    offset = 0,
    length?: number,
  ): AsyncGenerator<Uint8Array> {
    const { reader } = this.#node;
    const entry = this.#require(name, version);
    if (offset > entry.size) throw new Fault(errors.invalidFileStoreRequest, `"${name}" has only ${entry.size} bytes`);
    yield* reader.read(await reader.load(entry), offset, Math.min(entry.size, offset + (length ?? entry.size)));
  }

  list(request: PageRequest): ObjectPage {
    return this.#page(this.#node.catalog.list(request));
  }

  listVersions(request: PageRequest, afterVersion?: string): ObjectPage {
    return this.#page(this.#node.catalog.listVersions(request, afterVersion));
  }

  /** Returns a name's versions, newest first, including deletion markers. */
  versions(name: string): ObjectInfo[] {
    return this.#describe(this.#node.catalog.versions(name));
  }

  /** Whether this node has a record of the version, even if it was purged. */
  hasRecordOf(version: string): boolean {
    return this.#node.log.stateOf(version) !== 'unknown';
  }

  latestVersion(name: string): string | undefined {
    return this.#node.catalog.latest(name)?.id;
  }

  /** Returns the id of a name's current version, or undefined if the name is deleted or unknown. */
  currentVersion(name: string): string | undefined {
    return this.#find(name)?.id;
  }

  /**
   * Returns the fields of a version that `ObjectInfo` leaves out. Undefined for a version that is purged or unknown.
   */
  detailsOf(version: string): Pick<Entry, 'attributes' | 'receivedAt'> | undefined {
    return this.#node.catalog.byId(version);
  }

  /**
   * Returns the S3 attributes of a version that a restore keeps, with its tags as last changed. Undefined if it has
   * none.
   */
  keptAttributesOf(version: string, written = this.detailsOf(version)?.attributes): KeptAttributes | undefined {
    const kept =
      keptAttributes.safeParse({ ...written, ...this.#find(`${AMENDMENTS}${version}/tags`)?.attributes }).data ?? {};
    return Object.keys(kept).length === 0 ? undefined : kept;
  }

  conflicts(): ObjectInfo[] {
    return this.#describe(this.#node.catalog.conflictCopies(LIMITS.pageEntriesMax));
  }

  /**
   * Deletes a name by adding a deletion marker. Returns undefined if there was nothing to delete, unless `always` is
   * set.
   */
  async remove(name: string, options?: WriteOptions & { readonly always?: boolean }): Promise<ObjectInfo | undefined> {
    return options?.always === true || this.has(name)
      ? this.#written(await this.#node.writer.remove(name, { ...options, author: this.#author }))
      : undefined;
  }

  /** Hides one version, or all of them; holders keep the data for the grace period. Returns false if there was none. */
  async purge(name: string, version?: string, acceptRisk?: boolean): Promise<boolean> {
    const ids = this.#node.catalog
      .versions(name)
      .flatMap(({ id }) => (version === undefined || id === version ? [id] : []));
    if (ids.length > 0)
      await this.#node.writer.purge(ids.reverse(), { acceptRisk: acceptRisk === true, author: this.#author });
    return ids.length > 0;
  }

  /** Copies a version to another name. The copy shares the source's chunks. */
  async copy(source: ObjectInfo, name: string, options: WriteOptions = {}): Promise<ObjectInfo> {
    const entry = this.#require(source.name, source.version);
    return this.#written(
      await this.#node.writer.copy(name, [entry], {
        metadata: entry.metadata,
        ...options,
        author: this.#author,
        etag: entry.etag,
      }),
    );
  }

  /** The purged versions with content that this node still holds, by name and then newest first. */
  purged(prefix: string): {
    readonly object: ObjectInfo;
    readonly purgedAt: number;
    readonly purgedBy: string;
    readonly isRestored: boolean;
  }[] {
    const { catalog, env, trash } = this.#node;
    return trash.under(prefix).flatMap((entry) => {
      const { purge, purgeOperator, deleted, name } = entry;
      if (purge === undefined || deleted || name.startsWith(SYSTEM_PREFIX)) return [];
      const node = env.members().find(({ id }) => writerOf(id) === purge.node)?.name ?? purge.node;
      const [current] = catalog.versions(name);
      const isRestored = current?.deleted === false && current.etag === entry.etag;
      return {
        object: this.#written(entry),
        isRestored,
        purgedAt: purge.at,
        purgedBy: purgeOperator === undefined ? node : `${purgeOperator} on ${node}`,
      };
    });
  }

  /** Makes an earlier version the current one. A purged one is used only if no other fits, and only if `mayRestorePurged` does not throw. */
  async restore(
    {
      name,
      version,
      acceptRisk,
      dryRun,
    }: {
      readonly name: string;
      readonly version?: string | undefined;
      readonly acceptRisk: boolean;
      readonly dryRun: boolean;
    },
    mayRestorePurged: () => void,
  ): Promise<{ readonly from: ObjectInfo; readonly object: ObjectInfo | null }> {
    const { catalog, trash, writer } = this.#node;
    const live = catalog.versions(name);
    const fits = ({ deleted, id }: Entry): boolean =>
      !deleted && (version === undefined ? id !== live[0]?.id : id === version);
    const entry = live.find(fits) ?? trash.versions(name).find(fits);
    if (entry === undefined)
      throw live.length === 0 || version !== undefined
        ? notFound(name, version)
        : new Fault(errors.storedFileNotFound, `"${name}" has no earlier version`);
    if (!live.includes(entry)) mayRestorePurged();
    const from = this.#describe([entry])[0] as ObjectInfo;
    if (dryRun) return { from, object: null };
    const kept = this.keptAttributesOf(entry.id, entry.attributes);
    const options = {
      metadata: entry.metadata,
      etag: entry.etag,
      acceptRisk,
      author: this.#author,
      ...(kept && { attributes: () => kept }),
    };
    return { from, object: this.#written(await writer.copy(name, [entry], options)) };
  }

  async where(name: string, version?: string): Promise<Location> {
    const { env, repair, cluster } = this.#node;
    const entry = this.#require(name, version);
    const { bytes, copies } = await repair.locate(entry);
    const holders = env
      .members()
      .flatMap((member) =>
        bytes.has(member.id) ? [{ aid: member.id, name: member.name, bytes: bytes.get(member.id) ?? 0 }] : [],
      );
    return {
      object: infoOf(entry, copies, cluster.copiesWanted()),
      holders: holders.sort((a, b) => b.bytes - a.bytes || a.name.localeCompare(b.name)),
      unreachable: env
        .members()
        .flatMap((member) => (cluster.peer(member.id).absentSince === null ? [] : [member.name])),
    };
  }

  /**
   * Streams the new versions under a prefix, in the order in which this node learns of them. With `since`, retained
   * versions from that time on come first.
   */
  async *watch(prefix: string, since: number | undefined, signal: AbortSignal): AsyncGenerator<ObjectInfo> {
    const { log, catalog } = this.#node;
    const known = log.durableSeq;
    let wake = (): void => undefined;
    const listener = (): void => wake();
    log.onVersion.add(listener);
    signal.addEventListener('abort', listener);
    try {
      for (let seq = since === undefined ? known : 0; !signal.aborted;) {
        const entries = catalog.since(seq, LIMITS.pageEntriesMax).filter((entry) => entry.seq <= log.durableSeq);
        seq = entries.at(-1)?.seq ?? seq;
        if (entries.length === 0)
          await new Promise<void>((resolve) => {
            wake = resolve;
          });
        const isWanted = (entry: Entry): boolean =>
          entry.name.startsWith(prefix) && (entry.seq > known || entry.time >= (since ?? 0));
        yield* this.#describe(entries.filter((entry) => isWanted(entry) && !entry.name.startsWith(SYSTEM_PREFIX)));
      }
    } finally {
      log.onVersion.delete(listener);
      signal.removeEventListener('abort', listener);
    }
  }

  async beginUpload(id: UploadId, options: WriteOptions): Promise<void> {
    await this.put(headOf(id), [], options);
  }

  hasUpload(id: UploadId): boolean {
    return this.has(headOf(id));
  }

  /** The version that holds the upload's metadata and attributes. */
  uploadVersion(id: UploadId): string {
    return this.#head(id).id;
  }

  /** Lists the unfinished uploads under a prefix, ordered by name and id. */
  uploads(prefix: string): (UploadId & { readonly startedAt: number })[] {
    return this.#all(HEADS_PREFIX + prefix, 'list').map(({ name: head, time }) => {
      const [name = '', upload = ''] = head.slice(HEADS_PREFIX.length).split(SYSTEM_PREFIX);
      return { name, upload, startedAt: time };
    });
  }

  putPart(id: UploadId, number: number, body: Body, options: PutOptions): Promise<ObjectInfo> {
    this.#head(id);
    return this.put(partOf(id, number), body, { ...options, isPart: true });
  }

  parts(id: UploadId): (Part & { readonly version: string; readonly size: number; readonly storedAt: number })[] {
    return this.#all(partsOf(id), 'list').map(({ id: version, name, etag, size, time }) => ({
      version,
      number: Number(name.slice(-5)),
      etag,
      size,
      storedAt: time,
    }));
  }

  async completeUpload(
    id: UploadId,
    parts: readonly Part[],
    acceptRisk = false,
    options: Pick<WriteOptions, 'attributes'> = {},
  ): Promise<ObjectInfo> {
    const { metadata } = this.#head(id);
    const digest = createHash('md5');
    const sources = parts.map(({ number, etag }) => {
      const entry = this.#find(partOf(id, number));
      if (entry?.etag !== etag)
        throw new Fault(
          errors.invalidFileStoreRequest,
          `part ${number} of "${id.name}" is missing or has other content`,
        );
      digest.update(etag, 'hex');
      return entry;
    });
    const written = await this.#node.writer.copy(id.name, sources, {
      ...options,
      metadata,
      acceptRisk,
      author: this.#author,
      etag: `${digest.digest('hex')}-${parts.length}`,
    });
    // The object is stored. Parts that cannot be purged now expire later.
    await this.abortUpload(id).catch(this.#node.env.onError);
    return this.#written(written);
  }

  async abortUpload(id: UploadId): Promise<void> {
    const entries = [...this.#node.catalog.versions(headOf(id)), ...this.#all(partsOf(id), 'listVersions')];
    await this.#node.writer.purge(
      entries.map((entry) => entry.id),
      { acceptRisk: true },
    );
  }

  /** All records of the unfinished uploads of the chosen names. Parts whose upload has expired count as the name ''. */
  uploadEntries(isChosen: (name: string) => boolean): Entry[] {
    const names = new Map(this.uploads('').map(({ name, upload }) => [upload, name]));
    const uploadOf = (name: string): string =>
      (name.startsWith(HEADS_PREFIX) ? name.split(SYSTEM_PREFIX).at(-1) : name.split('/').at(-2)) ?? '';
    return this.#all(UPLOADS_PREFIX, 'listVersions').filter(({ name }) => isChosen(names.get(uploadOf(name)) ?? ''));
  }

  #head(id: UploadId): Entry {
    const head = this.#find(headOf(id));
    if (head === undefined)
      throw new Fault(errors.storedFileNotFound, `the upload of "${id.name}" was finished, cancelled or has expired`);
    return head;
  }

  #all(prefix: string, method: 'list' | 'listVersions'): Entry[] {
    return [
      ...this.#node.catalog[method]({ prefix, after: '', delimiter: '', limit: Number.MAX_SAFE_INTEGER - 1 }).entries,
    ];
  }

  #find(name: string, version?: string): Entry | undefined {
    const { catalog } = this.#node;
    const entry = version === undefined ? catalog.latest(name) : catalog.byId(version);
    return entry?.name === name && (version !== undefined || !entry.deleted) ? entry : undefined;
  }

  #require(name: string, version?: string): Entry {
    const entry = this.#find(name, version);
    if (entry === undefined || entry.deleted) throw notFound(name, version);
    return entry;
  }

  #page({ entries, ...rest }: Page): ObjectPage {
    return { ...rest, objects: this.#describe(entries) };
  }

  #describe(entries: readonly Entry[]): ObjectInfo[] {
    const { cluster, repair } = this.#node;
    const nodes = cluster.reachable();
    const wanted = cluster.copiesWanted();
    return entries.map((entry) => infoOf(entry, repair.copiesOf(entry, nodes), wanted));
  }

  #written(version: Summary): ObjectInfo {
    return infoOf(version, version.copies, this.#node.cluster.copiesWanted());
  }
}

function infoOf(summary: Summary, copies: number, copiesWanted: number): ObjectInfo {
  const { name, id, size, etag, time, writerName, metadata, deleted, conflictOf, author } = summary;
  const replaced = Object.values(summary.replaces);
  return {
    name,
    version: id,
    size,
    etag,
    storedAt: time,
    storedBy: writerName,
    metadata,
    deleted,
    conflictOf,
    copies,
    copiesWanted,
    ...(author !== undefined && { author }),
    ...(replaced.length > 0 && { previousAt: Math.max(...replaced) }),
  };
}
