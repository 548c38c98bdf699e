/** What the `DISKS` and `POOL_COPY` ports and their fakes must both do. The cases run in this order. */
import assert from 'node:assert/strict';
import { POOL } from '#agent/features/deploy/volumes/disk/calls.ts';
import { bytesOf, filesOf } from '#test/sim/agents/fakes/volume-archives.ts';

const COPY = `${POOL}/db.0123456789ab`;
const MOUNT_POINT = '/mnt/robonet-test';
const TO = `${MOUNT_POINT}/robonet/volumes/data`;
const BYTES = 2 ** 29;
const localIn = (folder) => `${folder}/local/db.0123456789ab/media`;

/** `device` is a blank disk, and `write` keeps a file's size and time where it can. */
export function diskCases({ disks, poolCopy, volumes, device, folder, write }): Record<string, () => Promise<void>> {
  const { signal } = new AbortController();
  const read = async (path) => (await filesOf(await bytesOf(volumes.pack(path)))).get('note');
  const snapshot = (id, surplus = []) => volumes.snapshot(COPY, { live: 'live-1', id, volumes: ['data'], surplus });
  const change = (text) => [`${COPY}/live-1/data`, localIn(folder)].forEach((path) => write(path, 'note', text));
  const pass = async (isFinal) => {
    await disks.claim(TO, 'first');
    await disks.copy({ kind: 'volumes', from: folder, to: TO }, isFinal, signal);
    await poolCopy.copy(TO, { bytes: BYTES, isFinal, soleCopies: [] }, signal);
  };
  return {
    async 'a disk is formatted unless it has changed or is mounted'() {
      const [blank] = await disks.describe([device]);
      assert.deepEqual(blank.contents, []);
      await disks.format(device, blank.id);
      await assert.rejects(disks.format(device, blank.id), /not what was confirmed/);
      await disks.mount(MOUNT_POINT, device);
      const [{ id, contents }] = await disks.describe([device]);
      await assert.rejects(disks.format(device, id), /busy/);
      assert.partialDeepStrictEqual(contents, [{ type: 'btrfs', label: 'robonet', mountedAt: MOUNT_POINT }]);
    },
    async 'a final pass leaves the same volumes and snapshots, also when it is repeated'() {
      volumes.makeFolder(folder);
      await volumes.mount(folder, BYTES, BYTES);
      await volumes.load(COPY);
      await volumes.createLive(COPY, 'live-1', null);
      for (const path of [`${COPY}/live-1/data`, localIn(folder)]) await volumes.createVolume(path, '/none');
      change('one');
      await snapshot('1-1-1');
      await snapshot('1-2-2');
      await pass(true);
      change('two');
      await snapshot('1-3-3', ['1-1-1']);
      change('end');
      await pass(true);
      await volumes.unmount();
      await volumes.mount(TO, BYTES, BYTES);
      await poolCopy.end();
      await disks.remove(folder);
      assert.equal(volumes.hasPool(folder), false);
      assert.deepEqual((await volumes.load(COPY)).filter((name) => /\d/.test(name)).sort(), [
        '1-2-2',
        '1-3-3',
        'live-1',
      ]);
      const paths = ['snapshots/1-2-2', 'snapshots/1-3-3', 'live-1'].map((name) => `${COPY}/${name}/data`);
      assert.deepEqual(await Array.fromAsync([...paths, localIn(TO)], read), ['one', 'two', 'end', 'end']);
      assert.notEqual(await volumes.wasWritten(COPY, 'live-1', '1-3-3'), false);
      await volumes.unmount();
    },
    async 'a complete folder is not discarded, and a later move does not use it'() {
      await disks.completeClaim(TO);
      await disks.discard(TO, 'first');
      assert.equal(await read(localIn(TO)), 'end');
      await disks.claim(TO, 'second');
      assert.equal(volumes.hasPool(TO), false);
    },
  };
}
