/** The `volumeDisk` port in memory. */
import { hash } from 'node:crypto';
import { basename, dirname } from 'node:path';
import {
  type CopyCalls,
  EARLIER_POOL,
  FILE_FAILURES,
  type FolderCalls,
  type LogCalls,
  POOL,
  type PoolCalls,
  STAGING,
  type VolumeDisk,
} from '#agent/features/deploy/volumes/disk/calls.ts';
import { inOrder } from '#agent/features/deploy/volumes/disk/port.ts';
import { badFilesOf, intact, isBad, mapFiles, withBadBlock, ZEROS } from './bad-blocks.ts';
import type { FakeHost, VolumeFiles } from './host.ts';
import { archiveOf, bytesOf, type Files, filesOf } from './volume-archives.ts';
import { Medium, type Tree } from './volume-medium.ts';
import { differenceOf, sizeOfAll, usedBy } from './file-sizes.ts';

const TOTAL_BYTES = 64e9;
/** A stream of this length stands for any longer one. */
const LARGE_STREAM_BYTES = 1.1e6;

const isStaged = (path: string): boolean => /\/(import-|\.import\/)\d+$/.test(path);
const isWhole = (path: string): boolean => basename(path).startsWith('whole-');

export interface StoredVolumes {
  readonly kind: 'live' | 'snapshot' | 'local';
  /** `live-EPOCH`, the snapshot's ID, or `SERVICE.ID`. */
  readonly name: string;
  readonly volumes: Tree['volumes'];
}

/** One line of JSON. It has all files, but applies only where its parent is. */
interface Stream {
  readonly id: string;
  readonly uuid: string;
  readonly parent?: string;
  readonly volumes: [string, [string, string][]][];
}

export class FakeVolumeDisk {
  /** With a reason, the node has only local volumes. */
  missingSupport: string | null = null;
  /** While this is true, the pool cannot be unmounted. */
  isInUse = (): boolean => false;
  /** The standby's logs, by path. A test may damage them. */
  readonly logs = new Map<string, Buffer>();
  /** The bytes outside volumes: by folder, or by service for the files in its containers. */
  readonly otherFiles = new Map<string, number>();
  /** By service. */
  readonly writtenBytes = new Map<string, number>();
  /** How long it takes to measure a volume. */
  walkMs = 50;
  /** A power cut brings these back. */
  readonly #deletedLogs = new Map<string, Buffer>();
  readonly #host: FakeHost;
  readonly #medium: Medium;
  #snapshotCount = 0;

  constructor(host: FakeHost) {
    this.#host = host;
    this.#medium = new Medium(host);
  }

  /** For the fake of the other disks. */
  get medium(): Medium {
    return this.#medium;
  }

  /** The port for one run of the agent. */
  connect(): VolumeDisk {
    return inOrder({ ...this.#poolCalls(), ...this.#copyCalls(), ...this.#folderCalls(), ...this.#logCalls() });
  }

  volumeAt(path: string): VolumeFiles | undefined {
    const medium = this.#medium;
    if (medium.isMissing || medium.volume(path) === undefined) return undefined;
    const change = (edit: (files: Map<string, string>) => unknown): void => {
      const files = medium.volume(path);
      if (medium.hang !== undefined) throw new Error('the disk does not respond');
      medium.requireWritable(path);
      if (files === undefined) throw new Error(`${path}: No such file or directory`);
      if (medium.get(dirname(path)).uuid !== undefined) throw new Error('Read-only file system');
      const edited = new Map(files);
      edit(edited);
      medium.setVolume(path, edited);
      medium.sync(dirname(path));
    };
    return {
      read: (file) => (isBad(medium.volume(path)?.get(file)) ? medium.failRead() : medium.volume(path)?.get(file)),
      list: () => [...(medium.volume(path)?.keys() ?? [])],
      write: (file, content) => change((files) => files.set(file, content)),
      remove: (file) => change((files) => files.delete(file)),
    };
  }

  /** As an app does that makes a subvolume at `path` in its volume, or writes there. */
  writeNested(volume: string, path: string, files: Files): void {
    const medium = this.#medium;
    const live = medium.locate(dirname(volume));
    const nested = new Map(medium.nested.get(live));
    if (!nested.has(`${basename(volume)}/${path}`)) medium.setVolume(volume, new Map(medium.volume(volume)));
    medium.nested.set(live, nested.set(`${basename(volume)}/${path}`, files));
  }

  /** For checkers: it also works while the disk is unmounted, hung or missing. */
  stored(service: string): StoredVolumes[] {
    const own = [...this.#medium.trees].filter(
      ([path]) => path.includes(`/${service}.`) && !isStaged(path) && !isWhole(path),
    );
    return own.map(([path, { uuid, volumes }]) => {
      const writableKind = /\/live-\d+$/.test(path) ? 'live' : 'local';
      return { kind: uuid === undefined ? writableKind : 'snapshot', name: basename(path), volumes };
    });
  }

  /** The switches stay as they are. Calls that hang never return. */
  powerCut(): void {
    const medium = this.#medium;
    medium.loseUnsynced();
    for (const [path, bytes] of this.#deletedLogs) this.logs.set(path, bytes);
    this.#deletedLogs.clear();
    medium.mounts.clear();
    medium.isReadOnly = false;
    medium.hang &&= Promise.withResolvers();
  }

  /** Half of the disk counts as other volumes. */
  space(): { freeBytes: number; totalBytes: number } {
    const { isFull, trees } = this.#medium;
    const usedBytes = this.otherFiles.values().reduce((sum, bytes) => sum + bytes, usedBy(trees));
    return { freeBytes: isFull ? 0 : Math.max(0, TOTAL_BYTES / 2 - usedBytes), totalBytes: TOTAL_BYTES };
  }

  isWritable(): boolean {
    const { isFull, isMissing, isReadOnly, hang } = this.#medium;
    return !isFull && !isMissing && !isReadOnly && hang === undefined;
  }

  setFull(isFull: boolean): void {
    this.#medium.isFull = isFull;
  }

  setHung(isHung: boolean): void {
    this.#medium.hang?.resolve();
    this.#medium.hang = isHung ? Promise.withResolvers() : undefined;
  }

  /** A mounted pool stays read-only until it is mounted again. */
  setMissing(isMissing: boolean): void {
    const medium = this.#medium;
    medium.isMissing = isMissing;
    if (!isMissing) return;
    medium.loseUnsynced();
    medium.isReadOnly = medium.mounts.has(POOL);
  }

  replaceWithBlank(): void {
    const { trees, folders, transfers } = this.#medium;
    this.setMissing(true);
    for (const contents of [trees, folders, transfers, this.logs, this.#deletedLogs]) contents.clear();
    this.setMissing(false);
  }

  #poolCalls(): PoolCalls {
    const medium = this.#medium;
    const hasFolder = (folder: string): boolean => !medium.isMissing && medium.folders.has(folder);
    const volumesIn = (tree: string): string[] =>
      [...medium.get(tree).volumes.keys()].filter((name) => !name.startsWith('.')).map((name) => `${tree}/${name}`);
    const treesIn = (folder: string): string[] => [...medium.below(folder).keys()].map((path) => `${folder}/${path}`);
    return {
      missingSupport: () => this.missingSupport,
      hasFolder,
      makeFolder: (folder) => {
        medium.requirePresent();
        medium.folders.add(folder);
      },
      hasPool: (folder) => hasFolder(`${folder}/pool`),
      isFull: () => medium.isFull,
      mountState: () => {
        if (!medium.mounts.has(POOL)) return undefined;
        return medium.isReadOnly ? 'ro' : 'rw';
      },
      hasLargeSectors: () => false,
      errorCount: () => medium.errors,
      progress: () => ({
        isWaiting: medium.hang !== undefined && medium.mounts.has(POOL),
        completed: medium.completed,
      }),
      measure: () =>
        medium.read('measure', 1, () => ({
          ...this.space(),
          pendingBytes: 0,
          imageBytes: undefined,
          allocatedBytes: TOTAL_BYTES / 2 + usedBy(medium.trees),
          poolFreeBytes: Infinity,
        })),
      trim: () => medium.read('trim', 500, () => medium.sync()),
      convert: () => medium.read('convert', 10, () => undefined),
      mount: (folder) =>
        medium.read('mount', 200, () => {
          if (medium.mounts.has(POOL)) return;
          if (!hasFolder(`${folder}/pool`)) medium.requireWritable(folder);
          medium.folders.add(`${folder}/pool`);
          medium.mounts.set(POOL, `${folder}/pool`);
        }),
      unmount: () =>
        medium.read('unmount', 50, () => {
          if (this.isInUse()) return;
          medium.sync();
          medium.mounts.delete(POOL);
          medium.isReadOnly = false;
        }),
      mountEarlier: (folder) =>
        medium.read('mountEarlier', 200, () => {
          if (folder === null) medium.mounts.delete(EARLIER_POOL);
          else medium.mounts.set(EARLIER_POOL, `${folder}/pool`);
        }),
      listEarlier: (folder) =>
        medium.read('listEarlier', 20, () => {
          const copies = new Set(treesIn(EARLIER_POOL).map((path) => path.replace(/\/(live-\d+|snapshots\/.*)$/, '')));
          const newest = [...copies].flatMap((copy) => this.#newestIn(copy) ?? []);
          return [...newest, ...treesIn(`${folder}/local`).filter((path) => !isStaged(path))].flatMap(volumesIn);
        }),
      findData: (folder, service) =>
        medium.read('findData', 10, () =>
          [...treesIn(`${folder}/local`), ...treesIn(POOL)]
            .filter((path) => path.includes(`/${service}.`) && !isStaged(path))
            .flatMap((path) => (medium.get(path).uuid === undefined ? volumesIn(path) : [path])),
        ),
    };
  }

  #newestIn(copy: string): string | undefined {
    const medium = this.#medium;
    const last = (names: Iterable<string>): string | undefined =>
      [...names].sort(new Intl.Collator('en', { numeric: true }).compare).at(-1);
    const live = last(
      medium
        .below(copy)
        .keys()
        .filter((path) => path.startsWith('live-')),
    );
    if (live !== undefined) return `${copy}/${live}`;
    const snapshot = last((medium.transfers.get(medium.locate(copy)) ?? medium.below(`${copy}/snapshots`)).keys());
    return snapshot && `${copy}/snapshots/${snapshot}`;
  }

  #copyCalls(): CopyCalls {
    const medium = this.#medium;
    const snapshotOf = (copy: string, id: string): Tree => medium.get(`${copy}/snapshots/${id}`);
    const checks = new Map<string, Tree>();
    const endTransfer = (copy: string, kept: ReadonlyMap<string, Tree>): void => {
      for (const id of [...medium.below(`${copy}/snapshots`).keys(), ...kept.keys()])
        medium.set(`${copy}/snapshots/${id}`, kept.get(id));
      medium.transfers.delete(medium.locate(copy));
      medium.sync();
    };
    return {
      load: (copy) =>
        medium.read('load', 20, () => {
          if (!medium.mounts.has(dirname(copy))) throw new Error('the file system of volumes is not mounted');
          const earlier = medium.transfers.get(medium.locate(copy));
          if (earlier !== undefined) endTransfer(copy, earlier);
          return [...medium.below(copy).keys()].map((path) => basename(path)).sort();
        }),
      createLive: (copy, live, origin) =>
        medium.write('createLive', copy, () => {
          if (origin === null) return medium.create(`${copy}/${live}`, { volumes: new Map() });
          const later = [...snapshotOf(copy, origin.newest).volumes].filter(([name]) => origin.volumes.includes(name));
          const volumes = new Map([...later, ...snapshotOf(copy, origin.base).volumes]);
          volumes.delete(STAGING);
          medium.create(`${copy}/${live}`, { volumes });
        }),
      restoreVolumes: (copy, live, id, volumes) =>
        medium.write('restoreVolumes', copy, () => {
          for (const [name, files] of snapshotOf(copy, id).volumes)
            if (volumes.includes(name)) medium.setVolume(`${copy}/${live}/${name}`, files);
        }),
      wasWritten: (copy, live, latest) =>
        medium.read('wasWritten', 1, () => {
          const present = medium.find(`${copy}/${live}`);
          const earlier = medium.find(`${copy}/snapshots/${latest}`);
          return present && earlier && present.volumes !== earlier.volumes;
        }),
      snapshot: (copy, { live, id, volumes: required, unlessSameAs, surplus }) =>
        medium.read('snapshot', 40, () => {
          if (required.some((name) => medium.volume(`${copy}/${live}/${name}`) === undefined)) return 'lost';
          const { volumes } = medium.get(`${copy}/${live}`);
          if (unlessSameAs !== undefined && snapshotOf(copy, unlessSameAs).volumes === volumes) return 'unchanged';
          medium.requireWritable(copy);
          this.#snapshotCount += 1;
          medium.create(`${copy}/snapshots/${id}`, {
            uuid: `${this.#host.name}-${String(this.#snapshotCount)}`,
            volumes,
          });
          medium.sync();
          for (const old of surplus) medium.set(`${copy}/snapshots/${old}`, undefined);
          medium.syncLater();
          return 'taken';
        }),
      drop: (copy, subvolumes) =>
        medium.write('drop', copy, () => {
          for (const path of subvolumes) medium.set(`${copy}/${path}`, undefined);
        }),
      async *send(copy, id, parent) {
        yield await medium.read('send', 20, () => {
          const { uuid, volumes } = snapshotOf(copy, id);
          if (badFilesOf({ volumes }, parent === undefined ? undefined : snapshotOf(copy, parent)).length > 0)
            medium.failRead();
          const listed = [...volumes].map(([name, files]) => [
            name,
            [...files].map(([file, text]) => [file, intact(text)]),
          ]);
          const stream = { id, uuid, parent: parent && snapshotOf(copy, parent).uuid, volumes: listed };
          const bytes = differenceOf(volumes, parent && snapshotOf(copy, parent).volumes);
          const padding = bytes > LARGE_STREAM_BYTES ? ' '.repeat(LARGE_STREAM_BYTES) : '';
          return new TextEncoder().encode(`${padding}${JSON.stringify(stream)}\n`);
        });
      },
      receive: async (copy, id, earlier, input) => {
        await medium.write('beginReceive', copy, () => {
          const kept = [...medium.below(`${copy}/snapshots`)].filter(([each]) => each === id || earlier.includes(each));
          medium.transfers.set(medium.locate(copy), new Map(kept));
          medium.set(`${copy}/snapshots/${id}`, undefined);
        });
        for (const line of (await bytesOf(input)).toString().trimEnd().split('\n'))
          await medium.write('receive', copy, () => this.#apply(copy, JSON.parse(line) as Stream));
      },
      commit: (copy, id, kept) =>
        medium.write('commit', copy, () =>
          endTransfer(copy, new Map([id, ...kept].map((each) => [each, snapshotOf(copy, each)]))),
        ),
      usage: (_copy, folders) =>
        medium.read('usage', 50, () => folders.map((path) => ({ path, exclusive: 0, total: 0 }))),
      difference: (copy, id, other) =>
        medium.read('difference', 10, () =>
          differenceOf(snapshotOf(copy, id).volumes, snapshotOf(copy, other).volumes),
        ),
      nested: (copy, live) =>
        medium.read('nested', 5, () => [...(medium.nested.get(medium.locate(`${copy}/${live}`))?.keys() ?? [])]),
      flatten: (copy, live, paths, target) =>
        medium.write('flatten', copy, () => {
          const nested = medium.nested.get(medium.locate(`${copy}/${live}`));
          const { volumes } = medium.get(`${copy}/${live}`);
          medium.set(`${copy}/${target}`, undefined);
          medium.set(`${copy}/${target}`, { volumes });
          for (const path of paths) {
            const [name, ...folder] = path.split('/');
            const added = [...nested.get(path)].map(([file, text]) => [[...folder, file].join('/'), text]);
            const volume = `${copy}/${target}/${name}`;
            medium.setVolume(volume, new Map([...medium.volume(volume), ...added]));
          }
        }),
      prepareCheck: (copy, subvolume) =>
        medium.write('prepareCheck', copy, () => void checks.set(copy, medium.get(subvolume))),
      unreadable: (copy, files) =>
        medium.read('unreadable', 100, () => {
          const found = badFilesOf(checks.get(copy)!).filter((file) => files.length === 0 || files.includes(file));
          medium.errors += found.length;
          return found;
        }),
      removeCopy: (copy) => this.#delete('removeCopy', copy),
    };
  }

  #apply(copy: string, { id, uuid, parent, volumes }: Stream): void {
    const base = this.#medium
      .below(copy)
      .values()
      .find((tree) => parent !== undefined && tree.uuid === parent);
    if (parent !== undefined && base === undefined) throw new Error('cannot find parent subvolume');
    const tree = { uuid, volumes: new Map(volumes.map(([name, files]) => [name, new Map(files)])) };
    const isShared = (file: string, text: string, name: string): boolean =>
      base?.volumes.get(name)?.get(file) === withBadBlock(text);
    const isDamaged = base !== undefined && badFilesOf(base).length > 0;
    this.#medium.create(
      `${copy}/snapshots/${id}`,
      isDamaged
        ? mapFiles(tree, (file, text, name) => [file, isShared(file, text, name) ? withBadBlock(text) : text])
        : tree,
    );
  }

  #delete(name: string, path: string): Promise<void> {
    const medium = this.#medium;
    return medium.read(name, 20, () => {
      for (const below of medium.below(path).keys()) medium.set(`${path}/${below}`, undefined);
      medium.set(path, undefined);
      medium.setVolume(path, undefined);
      medium.transfers.delete(medium.locate(path));
      medium.syncLater();
    });
  }

  #logCalls(): LogCalls {
    const medium = this.#medium;
    const read = (path: string): Buffer => this.logs.get(path) ?? Buffer.alloc(0);
    const write = (path: string, offset: number, bytes: Uint8Array): void => {
      medium.requireWritable(path);
      if (read(path).length < offset) throw new Error(`${path} has lost records`);
      this.logs.set(path, Buffer.concat([read(path).subarray(0, offset), bytes]));
      this.#deletedLogs.clear();
    };
    return {
      readLog: (path) => medium.read('readLog', 2, () => Buffer.from(read(path))),
      writeLog: async (path, offset, bytes) => {
        await medium.read('beginWriteLog', 1, () => write(path, offset, bytes.subarray(0, bytes.length / 2)));
        await medium.read('writeLog', 10, () => write(path, offset, bytes));
      },
      deleteLog: (path) =>
        medium.read('deleteLog', 1, () => {
          this.#deletedLogs.set(path, read(path));
          this.logs.delete(path);
        }),
    };
  }

  #folderCalls(): FolderCalls {
    const medium = this.#medium;
    const stagedFiles = new Map<string, string>();
    const select = (path: string, entry?: string): Files =>
      new Map(
        medium
          .volume(path)
          ?.entries()
          .filter(([file]) => entry === undefined || `${file}/`.startsWith(`${entry}/`)),
      );
    const move = (from: string, to: string): boolean => {
      const subvolume = medium.find(from);
      if (subvolume !== undefined) {
        medium.create(to, subvolume);
        medium.set(from, undefined);
        return true;
      }
      const files = medium.volume(from);
      if (files === undefined) return false;
      medium.setVolume(to, files);
      medium.setVolume(from, undefined);
      return true;
    };
    return {
      hasVolume: (path) => medium.read('hasVolume', 5, () => medium.volume(path) !== undefined),
      createVolume: (path, seed) =>
        medium.write('createVolume', path, () => {
          if (medium.volume(path) !== undefined) return false;
          medium.setVolume(path, medium.volume(seed) ?? new Map());
          return medium.volume(seed) !== undefined;
        }),
      setAside: (path, aside, replacement) =>
        medium.read('setAside', 20, () => {
          medium.requireWritable(path);
          const isMoved = move(path, aside);
          if (replacement === undefined) medium.syncLater();
          else if (move(replacement, path)) medium.sync();
          else throw new Error(`${replacement}: No such file or directory`);
          return isMoved;
        }),
      deleteFolder: (path) => this.#delete('deleteFolder', path),
      deleteFile: (path, entry) =>
        medium.write('deleteFile', path, () => {
          const files = new Map(medium.volume(path));
          if (!files.delete(entry)) throw new Error('it is not a plain file');
          medium.setVolume(path, files);
        }),
      unpack: async (path, archive) => {
        await medium.write('beginUnpack', path, () => medium.setVolume(path, new Map()));
        const files = await filesOf(await bytesOf(archive));
        await medium.write('unpack', path, () => medium.setVolume(path, files));
      },
      hasEntry: (path, entry) => medium.read('hasEntry', 5, () => select(path, entry).size > 0),
      async *listFiles(path, entry, depth) {
        const files = await medium.read('listFiles', 10, () => select(path, entry));
        if (entry !== undefined && files.size === 0) throw new Error(FILE_FAILURES.missing);
        const levels = (entry?.split('/').length ?? 0) + depth;
        if (!files.has(entry ?? '')) yield { path: entry ?? '', type: 'folder', bytes: 0, mode: 0o755, modifiedAt: 0 };
        for (const [file, text] of files)
          if (file.split('/').length <= levels)
            yield { path: file, type: 'file', bytes: Buffer.byteLength(text), mode: 0o644, modifiedAt: 0 };
      },
      async *readFile(path, entry, after) {
        const text = await medium.read('readFile', 10, () => medium.volume(path)?.get(entry));
        if (text === undefined) throw new Error(FILE_FAILURES.missing);
        const content = Buffer.from(text);
        if (after !== undefined && hash('sha256', content.subarray(0, after.bytes)) !== after.sha256)
          throw new Error(FILE_FAILURES.differs);
        yield new Uint8Array(content.subarray(after?.bytes));
      },
      async *readFiles(path, folder, names) {
        const files = await medium.read('readFiles', 10, () => medium.volume(path));
        const named = new Map(names.map((name) => [name, files?.get([folder, name].filter(Boolean).join('/'))]));
        if (named.values().some((text) => text === undefined)) throw new Error(FILE_FAILURES.missing);
        yield new Uint8Array(await archiveOf(named));
      },
      deleteCopied: (path, entry, sha256) =>
        medium.write('deleteCopied', path, () => {
          const files = new Map(medium.volume(path));
          if (hash('sha256', files.get(entry) ?? '') !== sha256) throw new Error(FILE_FAILURES.differs);
          files.delete(entry);
          medium.setVolume(path, files);
        }),
      stageFile: async (_path, id, bytes, content) => {
        const staged = Buffer.from(await bytesOf(content));
        if (staged.length !== bytes) throw new Error('it has arrived incomplete');
        stagedFiles.set(id, staged.toString());
      },
      placeFile: (path, id, entry, expected) =>
        medium.write('placeFile', path, () => {
          const files = new Map(medium.volume(path));
          const present = files.has(entry) ? hash('sha256', files.get(entry)!) : 'absent';
          if (expected !== 'any' && expected !== present)
            throw new Error(expected === 'absent' ? FILE_FAILURES.exists : FILE_FAILURES.differs);
          medium.setVolume(path, files.set(entry, stagedFiles.get(id)!));
        }),
      discardFile: async (_path, id) => void stagedFiles.delete(id),
      async *pack(path, entry) {
        const files = await medium.read('pack', 40, () => medium.volume(path) && select(path, entry));
        if (files === undefined) throw new Error('the volume is not there');
        if (files.values().some(isBad)) medium.failRead();
        yield new Uint8Array(await archiveOf(files));
      },
      unreadableIn: (folder) =>
        medium.read('unreadableIn', 100, () => badFilesOf(medium.find(folder) ?? { volumes: new Map() })),
      mend: async (folder, entry, archive) => {
        const [other] = archive === null ? [ZEROS] : (await filesOf(await bytesOf(archive))).values();
        return medium.write('mend', folder, () => {
          const [name, ...rest] = entry.split('/');
          const files = new Map(medium.volume(`${folder}/${name}`));
          const text = files.get(rest.join('/'));
          if (text === undefined) throw new Error(`${entry} is not a plain file`);
          if (!isBad(text)) return true;
          if (archive !== null && other !== intact(text)) return false;
          medium.setVolume(`${folder}/${name}`, files.set(rest.join('/'), other));
          return true;
        });
      },
      fingerprint: (path) => medium.read('fingerprint', 20, () => JSON.stringify([...select(path)])),
      size: (path) => medium.read('size', 20, () => (medium.volume(path) ? sizeOfAll(select(path)) : null)),
    };
  }
}
