/** The `RESTIC` port. It writes restic's real format through the tunnel, with one pack for each blob. */
import { randomBytes } from 'node:crypto';
import { basename, matchesGlob } from 'node:path';
import {
  idOf,
  jsonOf,
  nodesOf,
  type Pack,
  packsOf,
  type TreeNode,
} from '#agent/features/maintenance/backups/restic/format.ts';
import type { Connection, Restic } from '#agent/features/maintenance/backups/restic/port.ts';
import { Cipher, cipherOfPassword } from '#agent/features/maintenance/backups/restic/repository-key.ts';
import { messageOf, readResponse, SESSION_PASSWORD } from '#agent/features/maintenance/backups/restic/tunnel.ts';
import { PartReader } from '#agent/platform/codec/parts-stream.ts';
import type { FakeHost } from './host.ts';
import { filesOf } from './volume-archives.ts';

/** Yields requests. */
type Step<Result> = AsyncGenerator<Uint8Array, Result>;

const OWNER = { mtime: '1970-01-01T00:00:00Z', uid: 0, gid: 0 };
const GO_FOLDER_BIT = 2 ** 31;
const fromBase64 = (text: string): Buffer => Buffer.from(text, 'base64');
const uint32 = (value: number): Buffer => Buffer.from(Uint32Array.of(value).buffer);

class Client {
  readonly blobs = new Map<string, { pack: string; length: number }>();
  readonly indexes = new Map<string, readonly Pack[]>();
  /** No index lists them yet. */
  readonly newPacks: Pack[] = [];
  cipher!: Cipher;
  readonly #reader: PartReader;
  readonly #cache: Map<string, unknown>;

  /** Like restic's, the cache holds indexes, snapshots and trees, by their hashes. */
  constructor({ responses }: Connection, cache: Map<string, unknown>) {
    this.#reader = new PartReader(responses);
    this.#cache = cache;
  }

  async *open(): Step<void> {
    const [[, keyFile]] = yield* this.all('keys', (file) => file);
    const { salt, data } = JSON.parse(keyFile);
    const { encrypt, mac } = JSON.parse(cipherOfPassword(SESSION_PASSWORD, fromBase64(salt)).open(fromBase64(data)));
    this.cipher = new Cipher(Buffer.concat([encrypt, mac.k, mac.r].map(fromBase64)));
    for (const [index, packs] of yield* this.all('index', (file) => [...packsOf(jsonOf(this.cipher.open(file)!))])) {
      this.indexes.set(index, packs);
      for (const { id: pack, blobs } of packs) for (const { id, length } of blobs) this.blobs.set(id, { pack, length });
    }
  }

  async *request(method: string, path: string, content = Buffer.alloc(0)): Step<Buffer> {
    yield Buffer.concat(await Array.fromAsync(messageOf({ method, path }, [content])));
    const { status, body } = await readResponse(this.#reader);
    if (status >= 300) throw new Error(`${method} ${path}: ${status}`);
    return body;
  }

  async *all<Value>(type: string, parse: (file: Buffer) => Value): Step<[string, Value][]> {
    const files: [string, Value][] = [];
    for (const { name } of JSON.parse(yield* this.request('GET', `/${type}/`))) {
      if (!this.#cache.has(name)) this.#cache.set(name, parse(yield* this.request('GET', `/${type}/${name}`)));
      files.push([name, this.#cache.get(name) as Value]);
    }
    return files;
  }

  async *saveJson(type: string, value: object): Step<string> {
    const file = this.cipher.seal(JSON.stringify({ nonce: randomBytes(8).toString('hex'), ...value }));
    yield* this.request('POST', `/${type}/${idOf(file)}`, file);
    return idOf(file);
  }

  async *saveBlob(type: 'data' | 'tree', text: string): Step<string> {
    const id = idOf(Buffer.from(text));
    if (this.blobs.has(id)) return id;
    const blob = this.cipher.seal(text);
    const { length } = blob;
    const entry = [Buffer.of(Number(type === 'tree')), uint32(length), Buffer.from(id, 'hex')];
    const header = this.cipher.seal(Buffer.concat(entry));
    const file = Buffer.concat([blob, header, uint32(header.length)]);
    const pack = idOf(file);
    yield* this.request('POST', `/data/${pack}`, file);
    this.newPacks.push({ id: pack, blobs: [{ id, type, offset: 0, length }] });
    this.blobs.set(id, { pack, length });
    return id;
  }

  /** Returns the folder's node. */
  async *saveFolder(name: string, files: readonly [string, string][]): Step<object> {
    const nodes = [];
    for (const [first, own] of Map.groupBy(
      files.toSorted(([a], [b]) => (a < b ? -1 : 1)),
      ([path]) => path.split('/')[0]!,
    )) {
      const [[path, text]] = own;
      const below = own.map(([each, content]) => [each.slice(first.length + 1), content]);
      if (path !== first) nodes.push(yield* this.saveFolder(first, below));
      else {
        const content = text === '' ? [] : [yield* this.saveBlob('data', text)];
        nodes.push({ name: first, type: 'file', mode: 0o644, ...OWNER, size: Buffer.byteLength(text), content });
      }
    }
    const subtree = yield* this.saveBlob('tree', JSON.stringify({ nodes }));
    return { name, type: 'dir', mode: GO_FOLDER_BIT + 0o755, ...OWNER, subtree };
  }

  async *mark(tree: string, used: Set<string>): Step<void> {
    used.add(tree);
    const { pack, length } = this.blobs.get(tree)!;
    if (!this.#cache.has(tree)) {
      const sealed = (yield* this.request('GET', `/data/${pack}`)).subarray(0, length);
      this.#cache.set(tree, [...nodesOf(this.cipher.open(sealed)!)]);
    }
    for (const { subtree, content } of this.#cache.get(tree) as TreeNode[]) {
      for (const id of content ?? []) used.add(id);
      if (subtree !== undefined) yield* this.mark(subtree, used);
    }
  }
}

/** `hostFolders` has a tar archive of each host path. */
export function fakeRestic(
  host: Pick<FakeHost, 'call' | 'volumeAt'>,
  hostFolders: ReadonlyMap<string, Uint8Array> = new Map(),
  isInstalled = (): boolean => true,
): Restic {
  const cache = new Map<string, unknown>();
  const filesAt = async (path: string): Promise<[string, string][]> => {
    const archive = hostFolders.get(path);
    if (archive !== undefined) return archive.length === 0 ? [] : [...(await filesOf(Buffer.from(archive)))];
    return host.call('restic.read', 40, () => {
      const volume = host.volumeAt(path);
      if (volume === undefined) throw new Error('it is not there');
      return volume.list().map((file) => [file, volume.read(file)!]);
    });
  };
  return {
    isInstalled,
    install: () => host.call('restic.install', 5_000, () => undefined),
    async *backUp({ path, node, excludes }, connection) {
      const isKept = ([file]): boolean => !excludes.some((each) => matchesGlob(file, `${each}{,/**}`));
      const files = (await filesAt(path)).filter(isKept);
      const client = new Client(connection, cache);
      yield* client.open();
      const nodes = [yield* client.saveFolder(basename(path), files)];
      const tree = yield* client.saveBlob('tree', JSON.stringify({ nodes }));
      if (client.newPacks.length > 0) yield* client.saveJson('index', { packs: client.newPacks });
      yield* client.saveJson('snapshots', { tree, hostname: node });
      yield* messageOf(null);
    },
    async *prune(_repackBytesMax, connection) {
      await host.call('restic.prune', 40, () => undefined);
      const client = new Client(connection, cache);
      yield* client.open();
      const used = new Set<string>();
      for (const [, { tree }] of yield* client.all('snapshots', (file) => JSON.parse(client.cipher.open(file))))
        yield* client.mark(tree, used);
      const isUsed = ({ blobs }: Pack): boolean => blobs.some(({ id }) => used.has(id));
      const outdated = [...client.indexes].filter(([, packs]) => !packs.every(isUsed));
      const packs = new Map(outdated.flatMap(([, listed]) => listed.map((pack) => [pack.id, pack])));
      const { kept, unused = [] } = Object.groupBy(packs.values(), (pack) => (isUsed(pack) ? 'kept' : 'unused'));
      if (kept !== undefined) yield* client.saveJson('index', { packs: kept });
      for (const [index] of outdated) yield* client.request('DELETE', `/index/${index}`);
      for (const { id } of unused) yield* client.request('DELETE', `/data/${id}`);
      yield* messageOf(null);
    },
  };
}
