import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, test } from 'vitest';
import { diskCases } from '#test/conformance/disks.ts';
import { FakeDisks } from './disks.ts';
import { faultlessHost } from './host.ts';
import { FakeVolumeDisk } from './volume-disk.ts';

const host = { ...faultlessHost(), root: mkdtempSync(join(tmpdir(), 'disks-')) };
const volumes = new FakeVolumeDisk(host);
const fake = new FakeDisks(host, volumes);
const cases = diskCases({
  disks: fake.connect(),
  poolCopy: fake.poolCopy(),
  volumes: volumes.connect(),
  device: fake.plugIn(),
  folder: '/data',
  write: (volume, file, content) => volumes.volumeAt(volume).write(file, content),
});
afterAll(() => rmSync(host.root, { recursive: true }));

test.each(Object.entries(cases))('%s', (_, run) => run());
