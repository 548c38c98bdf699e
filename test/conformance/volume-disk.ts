/** What the `volumeDisk` port and its fake must both do. The cases share one pool, and run in this order. */
import assert from 'node:assert/strict';
import type { DiskUse } from '#agent/features/deploy/services/disk-guard/disk-use.ts';
import { EARLIER_POOL, POOL, stagingOf, type VolumeDisk } from '#agent/features/deploy/volumes/disk/calls.ts';
import { archiveOf, bytesOf, filesOf } from '#test/sim/agents/fakes/volume-archives.ts';

export interface Subject {
  readonly disk: VolumeDisk;
  readonly use: DiskUse;
  readonly folder: string;
  /** The fake has no links. */
  readonly link?: (path: string, target: string) => void;
  /** As an app does, without a sync. */
  readonly write: (volume: string, file: string, content: string) => void;
}

const COPY = `${POOL}/db.0123456789ab`;
const DATA = `${COPY}/live-1/data`;

async function* streamOf(...pieces: readonly (Uint8Array | Error)[]): AsyncGenerator<Uint8Array> {
  for (const piece of pieces) {
    if (piece instanceof Error) throw piece;
    yield piece;
  }
}

export function volumeDiskCases({ disk, use, folder, link, write }: Subject): Record<string, () => Promise<void>> {
  const local = `${folder}/local/db.0123456789ab/media`;
  const streams: Buffer[] = [];
  const read = async (path, entry?) => Object.fromEntries(await filesOf(await bytesOf(disk.pack(path, entry))));
  const subvolumes = async () => (await disk.load(COPY)).filter((name) => /\d/.test(name)).sort();
  const snapshot = (id, more = {}, copy = COPY) =>
    disk.snapshot(copy, { live: 'live-1', id, volumes: ['data'], unlessSameAs: undefined, surplus: [], ...more });
  const receive = async (id, earlier, ...pieces) => {
    await disk.receive(COPY, id, earlier, streamOf(...pieces));
    await disk.commit(COPY, id, earlier);
  };

  return {
    async 'a copy needs a mounted pool'() {
      disk.makeFolder(folder);
      assert.deepEqual([disk.hasFolder(folder), disk.hasPool(folder), disk.mountState()], [true, false, undefined]);
      await assert.rejects(disk.load(COPY), /not mounted/);
      await disk.mount(folder, 2 ** 29, 2 ** 20);
      assert.deepEqual([disk.hasPool(folder), disk.mountState(), await subvolumes()], [true, 'rw', []]);
      assert.deepEqual([disk.isFull(folder), disk.hasLargeSectors(folder), disk.errorCount()], [false, false, 0]);
      assert.ok((await disk.measure(folder)).poolFreeBytes > 0);
      assert.ok(disk.progress().completed > 0);
    },

    async 'a snapshot needs every volume, and a change'() {
      await disk.createLive(COPY, 'live-1', null);
      assert.equal(await snapshot('1-1-0'), 'lost');
      assert.equal(await disk.createVolume(DATA, local), false);
      write(DATA, 'a', '1');
      assert.equal(await snapshot('1-1-0'), 'taken');
      assert.equal(await snapshot('1-2-0', { unlessSameAs: '1-1-0' }), 'unchanged');
      write(DATA, 'a', '2');
      assert.equal(await snapshot('1-2-0', { unlessSameAs: '1-1-0' }), 'taken');
      assert.deepEqual(await read(`${COPY}/snapshots/1-1-0/data`), { a: '1' });
    },

    async 'a write or a rename shows until the next snapshot, and in no other copy'() {
      const other = `${POOL}/other.0123456789ab`;
      await disk.load(other);
      await disk.createLive(other, 'live-1', null);
      await disk.createVolume(`${other}/live-1/data`, local);
      await snapshot('1-1-0', {}, other);
      const written = (id) =>
        Promise.all([disk.wasWritten(COPY, 'live-1', id), disk.wasWritten(other, 'live-1', '1-1-0')]);
      assert.deepEqual(await written('1-2-0'), [false, false]);
      write(DATA, 'a', '3');
      assert.deepEqual(await written('1-2-0'), [true, false]);
      assert.deepEqual(await written('1-2-0'), [true, false]);
      await Promise.all([snapshot('1-3-0'), assert.rejects(snapshot('1-1-0', {}, other))]);
      await disk.setAside(`${other}/live-1/data`, `${other}/live-1/renamed`);
      assert.deepEqual(await written('1-3-0'), [false, true]);
      await disk.removeCopy(other);
      assert.deepEqual(await written('1-3-0'), [false, undefined]);
    },

    async 'an epoch starts from its base, with later volumes and without a staged import'() {
      await disk.unpack(stagingOf(DATA), disk.pack(DATA));
      await snapshot('1-4-0');
      assert.equal(await disk.createVolume(`${COPY}/live-1/later`, DATA), true);
      write(DATA, 'a', '5');
      await snapshot('1-5-0');
      await disk.createLive(COPY, 'live-2', { base: '1-4-0', newest: '1-5-0', volumes: ['data', 'later'] });
      for (const name of ['data', 'later']) assert.deepEqual(await read(`${COPY}/live-2/${name}`), { a: '3' });
      assert.equal(await disk.hasVolume(stagingOf(`${COPY}/live-2/data`)), false);
      await snapshot('1-6-0', { surplus: ['1-4-0', '1-5-0'] });
      await disk.drop(COPY, ['live-2', 'snapshots/1-6-0']);
      assert.deepEqual(await subvolumes(), ['1-1-0', '1-2-0', '1-3-0', 'live-1']);
    },

    async 'a staged subvolume can be renamed, and only a write changes a fingerprint'() {
      await disk.createLive(COPY, 'import-1', null);
      await disk.unpack(`${COPY}/import-1/data`, disk.pack(DATA));
      assert.equal(await disk.setAside(`${COPY}/live-2`, `${COPY}/aside`, `${COPY}/import-1`), false);
      const path = `${COPY}/live-2/data`;
      const before = await disk.fingerprint(path);
      assert.deepEqual(await read(path), await read(DATA));
      assert.equal(await disk.fingerprint(path), before);
      write(path, 'a', '6');
      assert.notEqual(await disk.fingerprint(path), before);
      await disk.drop(COPY, ['live-2']);
    },

    async 'one volume returns to a snapshot in place, and the others stay'() {
      await disk.createLive(COPY, 'live-2', { base: '1-3-0', newest: '1-3-0', volumes: [] });
      const restored = `${COPY}/live-2/data`;
      const other = `${COPY}/live-2/other`;
      await disk.createVolume(other, local);
      await snapshot('2-1-0', { live: 'live-2' });
      const saved = `${COPY}/snapshots/2-1-0/data`;
      assert.equal(await disk.fingerprint(restored), await disk.fingerprint(saved));
      for (const path of [restored, other]) for (const name of ['a', '.new']) write(path, name, '7');
      await disk.restoreVolumes(COPY, 'live-2', '2-1-0', ['data']);
      assert.deepEqual([await read(restored), await read(other)], [await read(saved), { a: '7', '.new': '7' }]);
      await disk.drop(COPY, ['live-2', 'snapshots/2-1-0']);
    },

    async 'a copy can be measured and checked'() {
      assert.ok((await disk.size(DATA)) > 0);
      assert.equal((await disk.usage(COPY, ['.', 'snapshots/1-1-0'], 60_000)).length, 2);
      await disk.prepareCheck(COPY, `${COPY}/live-1`);
      assert.deepEqual(await disk.unreadable(COPY, []), []);
      assert.ok((await disk.findData(folder, 'db')).includes(DATA));
    },

    async 'a difference applies only to its parent'() {
      for (const [id, parent] of [['1-1-0'], ['1-2-0', '1-1-0'], ['1-3-0', '1-2-0']])
        streams.push(await bytesOf(disk.send(COPY, id, parent)));
      await disk.removeCopy(COPY);
      assert.deepEqual([await disk.findData(folder, 'db'), await subvolumes()], [[], []]);
      await receive('1-1-0', [], streams[0]);
      await assert.rejects(receive('1-3-0', ['1-1-0'], streams[2]), /parent/);
      assert.deepEqual(await subvolumes(), ['1-1-0']);
    },

    async 'a transfer that is cut, misnamed or not committed leaves the earlier snapshots'() {
      for (const attempt of [
        () => assert.rejects(receive('1-2-0', ['1-1-0'], streams[1].subarray(0, -15))),
        () => assert.rejects(receive('1-9-0', ['1-1-0'], streams[1])),
        () => assert.rejects(receive('1-1-0', [], streams[0].subarray(0, 40), new Error('cut off')), /cut off/),
        () => disk.receive(COPY, '1-2-0', ['1-1-0'], streamOf(streams[1])),
      ]) {
        await attempt();
        assert.deepEqual(await subvolumes(), ['1-1-0']);
        assert.deepEqual(await read(`${COPY}/snapshots/1-1-0/data`), { a: '1' });
        await receive('1-1-0', [], streams[0]);
      }
    },

    async 'one transfer applies several streams'() {
      await receive('1-3-0', ['1-1-0'], streams[1], streams[2]);
      assert.deepEqual(await subvolumes(), ['1-1-0', '1-3-0']);
      assert.deepEqual(await read(`${COPY}/snapshots/1-3-0/data`), { a: '3' });
    },

    async 'a local volume is replaced by a complete archive, and no later call overtakes that'() {
      const archive = await archiveOf(
        new Map([
          ['a', 'one'],
          ['b/c', 'two'],
        ]),
      );
      await disk.createVolume(local, DATA);
      await assert.rejects(disk.unpack(stagingOf(local), streamOf(archive.subarray(0, 1_536))), /incomplete/);
      const unpacked = disk.unpack(stagingOf(local), streamOf(archive));
      assert.equal(await disk.setAside(local, `${local}.old`, stagingOf(local)), true);
      await unpacked;
      assert.deepEqual(await read(local, 'b'), { 'b/c': 'two' });
      assert.deepEqual([await disk.hasEntry(local, 'b/c'), await disk.hasEntry(local, 'c')], [true, false]);
      await disk.deleteFolder(`${local}.old`);
      await assert.rejects(read(`${local}.old`), /not there/);
    },

    async 'a deleted file is the difference of two snapshots, and its space returns with the last that has it'() {
      const copy = `${POOL}/large.0123456789ab`;
      const volume = `${copy}/live-1/data`;
      const bytes = 2 ** 25;
      const freeBytes = async () => {
        const space = await disk.measure(folder);
        return Math.min(space.freeBytes, space.poolFreeBytes) - space.pendingBytes;
      };
      await disk.load(copy);
      await disk.createLive(copy, 'live-1', null);
      await disk.createVolume(volume, local);
      const freeBefore = await freeBytes();
      write(volume, 'a log', 'x'.repeat(bytes));
      assert.ok(freeBefore - (await freeBytes()) > 0.9 * bytes, 'a cached write counts');
      const measured = await use.measure('large', volume);
      assert.deepEqual([measured.file, Math.round(measured.bytes / bytes)], [{ path: 'a log', bytes }, 1]);
      assert.ok((await use.spaceOn(await use.diskOf(`${folder}/absent`))).freeBytes > 0);
      await snapshot('1-1-0', {}, copy);
      await assert.rejects(disk.deleteFile(volume, 'b'), /not a plain file/);
      link?.(`${volume}/outside`, local);
      await assert.rejects(disk.deleteFile(volume, 'outside/a'), /not a plain file/);
      await disk.deleteFile(volume, 'a log');
      await snapshot('1-2-0', {}, copy);
      assert.equal(await disk.difference(copy, '1-1-0', '1-2-0'), bytes);
      assert.equal(await disk.difference(copy, '1-2-0', '1-1-0'), 0);
      const { allocatedBytes } = await disk.measure(folder);
      await disk.removeCopy(copy);
      await disk.unmount();
      await disk.mount(folder, 2 ** 29, 2 ** 20);
      await disk.trim();
      assert.ok(allocatedBytes - (await disk.measure(folder)).allocatedBytes > 0.9 * bytes, 'the image shrinks');
    },

    async 'a log is written at an offset that it has'() {
      const path = `${folder}/db.0123456789ab.log`;
      await disk.writeLog(path, 0, Buffer.from('an earlier log'));
      await disk.writeLog(path, 0, Buffer.from('one?'));
      await disk.writeLog(path, 3, Buffer.from(' two'));
      await assert.rejects(disk.writeLog(path, 8, Buffer.from('gap')), /lost records/);
      assert.equal(String(await disk.readLog(path)), 'one two');
      await disk.deleteLog(path);
      await assert.rejects(disk.writeLog(path, 7, Buffer.from('gap')));
      assert.equal(String(await disk.readLog(path)), '');
    },

    async 'a later installation finds the newest volumes'() {
      await disk.unmount();
      assert.equal(disk.mountState(), undefined);
      await disk.convert(folder);
      await disk.mountEarlier(folder);
      const newest = `${EARLIER_POOL}/db.0123456789ab/snapshots/1-3-0/data`;
      assert.deepEqual(await disk.listEarlier(folder), [newest, local]);
      assert.deepEqual(await read(newest), { a: '3' });
      await disk.mountEarlier(null);
    },
  };
}
