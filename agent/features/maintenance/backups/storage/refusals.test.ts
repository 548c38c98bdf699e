import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '#agent/platform/time/clock.ts';
import { parseAddress } from './address.ts';
import { credentialsInFile } from './find-credentials.ts';
import { Rclone } from './rclone.ts';
import { RemoteStorage } from './remote-storage.ts';

function newFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'backup-storage-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

test('an SFTP server gets credentials only if its host key is known', async () => {
  const home = newFolder();
  const file = join(home, 'credentials');
  writeFileSync(file, '-----BEGIN OPENSSH PRIVATE KEY-----\nAAAA=\n-----END OPENSSH PRIVATE KEY-----\n');
  const hostKey = `nas ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${'A'.repeat(43)}`;
  mkdirSync(join(home, '.ssh'));
  writeFileSync(join(home, '.ssh/known_hosts'), `${hostKey}\n`);
  const credentialsFor = (address) => credentialsInFile(parseAddress(address), file, { HOME: home });

  expect(await credentialsFor('kim@nas:backup')).toMatchObject({ knownHosts: hostKey });
  await expect(credentialsFor('kim@other:backup')).rejects.toThrow('the host key of other is not in');
});

/** Opens a folder through a real rclone. It has the file `data/file`, whose listing is already cached. */
async function openRemote() {
  const folder = newFolder();
  mkdirSync(join(folder, 'data'));
  writeFileSync(join(folder, 'data/file'), 'content');
  const storage = await RemoteStorage.open({
    address: parseAddress(`disk:${folder}`),
    credentials: { remotes: { disk: { type: 'local' } } },
    env: { PATH: process.env.PATH, HOME: folder },
    signal: new AbortController().signal,
  });
  onTestFinished(() => storage.close());
  expect(await text(await storage.get('data/file'))).toBe('content');
  return storage;
}

test('an upload after rclone has ended is a fault of the whole target, and reads no content', async () => {
  const storage = await openRemote();
  await storage.close();
  const read = vi.fn(() => [Buffer.from('new')].values());
  await expect(storage.put('data/new', 3, { [Symbol.iterator]: read })).rejects.toMatchObject({
    code: 'RN-BACKUP-007',
  });
  expect(read).not.toHaveBeenCalled();
});

test('the download of a listed file that the target does not give fails after a few attempts', async () => {
  const storage = await openRemote();
  using _sleep = vi.spyOn(systemClock, 'sleep').mockResolvedValue();
  // `request` returns undefined for the status 404, with which rclone responds to any failed look-up.
  using request = vi.spyOn(Rclone.prototype, 'request').mockImplementation(async () => {
    expect(request.mock.calls.length).toBeLessThan(100);
  });
  await expect(text(await storage.get('data/file'))).rejects.toThrow('cannot be reached');
});
