/** The `DISK_USE` port. All folders are on the disk that holds volumes. */
import type { DiskUse } from '#agent/features/deploy/services/disk-guard/disk-use.ts';
import { sizeOf } from './file-sizes.ts';
import type { FakeHost } from './host.ts';
import type { FakeVolumeDisk } from './volume-disk.ts';

export function fakeDiskUse(host: FakeHost, disk: FakeVolumeDisk, kill: (service: string) => void): DiskUse {
  return {
    diskOf: async () => '/',
    spaceOn: async () => disk.space(),
    measure: (service, folder) =>
      host.call('diskUse.measure', folder !== null && disk.volumeAt(folder) ? disk.walkMs : 50, () => {
        const volume = folder === null ? undefined : disk.volumeAt(folder);
        const files = volume?.list().map((path) => ({ path, bytes: sizeOf(volume.read(path)) })) ?? [];
        return {
          bytes: files.reduce((sum, { bytes }) => sum + bytes, disk.otherFiles.get(folder ?? service) ?? 0),
          unlinkedBytes: 0,
          writtenBytes: disk.writtenBytes.get(service) ?? 0,
          file: files.sort((a, b) => b.bytes - a.bytes)[0],
        };
      }),
    kill: (service) => host.call('diskUse.kill', 20, () => kill(service)),
  };
}
