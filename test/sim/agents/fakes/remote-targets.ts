/** A remote backup target that every machine reaches: a shared folder in place of rclone and its server. */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { LocalStorage } from '#agent/features/maintenance/backups/storage/local-storage.ts';
import { RemoteStorage } from '#agent/features/maintenance/backups/storage/remote-storage.ts';
import { SHARED_FOLDER } from '../os/files.ts';

export const REMOTE_SECRET = 'Medlar77secret';

export function simulateRemoteTargets(): void {
  RemoteStorage.install = async () => undefined;
  RemoteStorage.open = async ({ address, credentials }) => {
    assert(JSON.stringify(credentials).includes(REMOTE_SECRET), `${address.text} refuses these credentials`);
    const folder = join(SHARED_FOLDER, 'remote', address.path);
    mkdirSync(folder, { recursive: true });
    const disk = new LocalStorage(folder);
    const remote = { name: address.text, isRemote: true, hasAtomicUploads: true };
    return new Proxy(remote, { get: (_, key) => remote[key] ?? disk[key]?.bind(disk) });
  };
}
