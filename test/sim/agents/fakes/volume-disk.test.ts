import { expect, test } from 'vitest';
import { POOL } from '#agent/features/deploy/volumes/disk/calls.ts';
import { volumeDiskCases } from '#test/conformance/volume-disk.ts';
import { fakeDiskUse } from './disk-use.ts';
import { faultlessHost } from './host.ts';
import { FakeVolumeDisk } from './volume-disk.ts';

const fake = new FakeVolumeDisk(faultlessHost());
const use = fakeDiskUse(faultlessHost(), fake, () => undefined);
const write = (volume, file, content) => fake.volumeAt(volume).write(file, content);

test.each(Object.entries(volumeDiskCases({ disk: fake.connect(), use, folder: '/data', write })))('%s', (_, run) =>
  run(),
);

test('a power cut unmounts, keeps writes and undoes a deletion', async () => {
  const disk = fake.connect();
  await disk.mount('/data');
  await disk.createVolume(`${POOL}/cut.1/live-1/data`, '/none');
  write(`${POOL}/cut.1/live-1/data`, 'a', 'kept');
  await disk.removeCopy(`${POOL}/cut.1`);
  fake.powerCut();
  expect(fake.volumeAt(`${POOL}/cut.1/live-1/data`)).toBeUndefined();
  expect(fake.stored('cut')[0].volumes.get('data').get('a')).toBe('kept');
});
