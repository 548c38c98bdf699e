/** The fakes of the two ports through which the services feature reads and writes files. */
import { hash } from 'node:crypto';
import type { HostPaths } from '#agent/features/deploy/services/data/host-paths.ts';
import type { VolumeEditor } from '#agent/features/deploy/services/data/volume-editor.ts';
import type { FakeHost, VolumeFiles } from './host.ts';

/** Inside the volume, so that it is in the snapshots. */
const MANIFEST = '.delivered';

/** `folders` holds the archive from which each was filled, unread. That of an empty folder has no bytes. */
export function fakeHostPaths(host: FakeHost, folders: Map<string, Uint8Array>): HostPaths {
  const archiveOf = (path: string): Uint8Array => {
    const archive = folders.get(path);
    if (archive === undefined) throw new Error('it does not exist');
    return archive;
  };
  const filledAt = new Map<string, number>();
  const paths: HostPaths = {
    changedAt: (wanted) => host.call('paths.changedAt', 5, () => wanted.map((path) => filledAt.get(path) ?? 0)),
    kindOf: (path) => host.call('paths.kindOf', 1, () => (folders.has(path) ? 'folder' : 'missing')),
    resolve: (path) => host.call('paths.resolve', 5, () => archiveOf(path) && path),
    async *pack(path) {
      yield await host.call('paths.pack', 100, () => Buffer.from(archiveOf(path)));
    },
    fill: async (path, archive) => {
      await paths.create(path);
      if (archiveOf(path).length > 0) return false;
      await paths.unpack(path, archive);
      return true;
    },
    create: (folder) =>
      host.call('paths.create', 1, () => {
        if (!folders.has(folder)) folders.set(folder, new Uint8Array());
        return 20 * 1024 ** 3;
      }),
    unpack: async (folder, archive) => {
      const pieces = await Array.fromAsync(archive, (piece) => Buffer.from(piece));
      await host.call('paths.unpack', 100, () => folders.set(folder, Buffer.concat(pieces)));
      filledAt.set(folder, Date.now());
    },
    remove: (folder) =>
      host.call('paths.remove', 50, () => {
        for (const path of folders.keys()) if (`${path}/`.startsWith(`${folder}/`)) folders.delete(path);
      }),
  };
  return paths;
}

export function fakeVolumeEditor(host: FakeHost): VolumeEditor {
  const call = <Result>(name: string, volume: string, effect: (files: VolumeFiles) => Result): Promise<Result> =>
    host.call(`editor.${name}`, 20, () => {
      const files = host.volumeAt(volume);
      if (files === undefined) throw new Error(`${volume}: No such file or directory`);
      return effect(files);
    });
  const hashOf = (text: string | undefined): string => (text === undefined ? 'missing' : hash('sha256', text));
  return {
    readManifest: (volume) => call('readManifest', volume, (files) => files.read(MANIFEST) ?? ''),
    writeManifest: (volume, text) => call('writeManifest', volume, (files) => files.write(MANIFEST, text)),
    isEmpty: (volume) => call('isEmpty', volume, (files) => files.list().every((path) => path === MANIFEST)),
    hashes: (volume, paths) => call('hashes', volume, (files) => paths.map((path) => hashOf(files.read(path)))),
    preview: (volume, path) => call('preview', volume, (files) => files.read(path) ?? ''),
    write: async (volume, edited) => {
      for (const { path, content } of edited)
        await call('write', volume, (files) => files.write(path, content.toString()));
    },
    delete: async (volume, paths) => {
      for (const path of paths) await call('delete', volume, (files) => files.remove(path));
    },
    // The simulated containers keep nothing on their node.
    takeFolder: (volume) => call('takeFolder', volume, () => undefined),
    returnFolder: (volume) => call('returnFolder', volume, () => undefined),
    hasCopy: () => Promise.resolve(false),
    takeCopy: (volume) => call('takeCopy', volume, () => undefined),
    returnCopy: (volume) => call('returnCopy', volume, () => undefined),
  };
}
