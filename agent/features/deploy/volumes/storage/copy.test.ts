import { expect, test } from 'vitest';
import { faultlessHost } from '#test/sim/agents/fakes/host.ts';
import { FakeVolumeDisk } from '#test/sim/agents/fakes/volume-disk.ts';
import { Copy } from './copy.ts';

test('a past subvolume is kept with its nested one, although its last snapshot was passed on', async () => {
  const fake = new FakeVolumeDisk(faultlessHost());
  const disk = fake.connect();
  const copy = new Copy({ disk, mounts: 0, folder: () => '/data', open: () => disk.mount('/data') }, 'db.1');
  const volume = `${copy.livePath(1)}/data`;
  await copy.load();
  await copy.createLive(1, null, []);
  await disk.createVolume(volume, '/none');
  fake.writeNested(volume, 'made', new Map([['letter', 'precious']]));
  const last = await copy.snapshot({ epoch: 1, wall: 0, volumes: [], needed: [] });
  const kept = await copy.retire(1, [last], 0, 'unreplicated');
  expect(fake.volumeAt(`${copy.snapshotPath(kept ?? '')}/data`)?.read('made/letter')).toBe('precious');
});
