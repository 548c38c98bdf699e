import { mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { networkMountOnTheWay } from './network-mount.ts';

const table = vi.hoisted(() => ({ text: '' }));
vi.mock('node:fs', async (original) => ({ ...(await original()), readFileSync: () => table.text }));

test('a network mount is found, also through a link, and a local disk is not', async () => {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'mounts-')));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const mounts = {
    '/': 'nfs',
    [`${folder}/nas`]: 'nfs4',
    [`${folder}/ssh`]: 'fuse.sshfs',
    [`${folder}/ntfs`]: 'fuseblk',
  };
  table.text = Object.entries(mounts)
    .map(([at, type], index) => `${index} 1 0:${index} / ${at} rw - ${type} source rw`)
    .join('\n');
  symlinkSync('ssh/deep', join(folder, 'link'));
  symlinkSync(join(folder, 'loop'), join(folder, 'loop'));
  const found = await Promise.all(
    ['nas/data', 'link/data', 'ntfs', 'nas2', 'loop'].map((name) => networkMountOnTheWay(join(folder, name))),
  );
  expect(found.map((mount) => mount?.type)).toEqual(['nfs4', 'fuse.sshfs', undefined, undefined, undefined]);
});
