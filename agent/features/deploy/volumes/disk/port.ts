import { dirname } from 'node:path';
import { KeyedLock } from '#agent/platform/control/concurrency.ts';
import type { Port } from '#agent/platform/machine/machine.ts';
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';
import type { VolumeDisk } from './calls.ts';
import { linuxCopies } from './linux-copies.ts';
import { linuxFolders } from './linux-folders.ts';
import { linuxPool } from './linux-pool.ts';
import { PoolHelpers } from './pool-helpers.ts';
import { linuxLogs } from './linux-logs.ts';

const LOOKUP_MS = 2 * MINUTE;
/** The deadline of a call that syncs, which may have to write a gigabyte of cached data to an SD card. */
const SYNC_MS = 15 * MINUTE;
/** The deadline of a call that visits every file, of which there may be a million. */
const WALK_MS = 6 * HOUR;
/** The deadline of a call that reads or writes all data: enough for 500 GB at 1 MB/s. */
const BULK_MS = 7 * DAY;

export const volumeDisk: Port<VolumeDisk> = {
  name: 'the disk that holds volumes',
  deadlines: {
    measure: LOOKUP_MS,
    convert: BULK_MS,
    mount: SYNC_MS,
    unmount: SYNC_MS,
    mountEarlier: SYNC_MS,
    listEarlier: LOOKUP_MS,
    findData: LOOKUP_MS,
    load: SYNC_MS,
    createLive: WALK_MS,
    restoreVolumes: BULK_MS,
    wasWritten: SYNC_MS,
    snapshot: SYNC_MS,
    drop: SYNC_MS,
    send: SYNC_MS,
    receive: BULK_MS,
    commit: SYNC_MS,
    usage: SYNC_MS,
    difference: SYNC_MS,
    trim: WALK_MS,
    deleteFile: SYNC_MS,
    nested: WALK_MS,
    flatten: BULK_MS,
    unreadableIn: BULK_MS,
    mend: BULK_MS,
    prepareCheck: SYNC_MS,
    unreadable: BULK_MS,
    removeCopy: WALK_MS,
    hasVolume: LOOKUP_MS,
    createVolume: BULK_MS,
    setAside: SYNC_MS,
    deleteFolder: WALK_MS,
    unpack: BULK_MS,
    hasEntry: LOOKUP_MS,
    pack: SYNC_MS,
    listFiles: SYNC_MS,
    readFile: HOUR,
    readFiles: HOUR,
    deleteCopied: HOUR,
    stageFile: BULK_MS,
    placeFile: HOUR,
    discardFile: SYNC_MS,
    fingerprint: WALK_MS,
    size: LOOKUP_MS,
    readLog: SYNC_MS,
    writeLog: SYNC_MS,
    deleteLog: SYNC_MS,
  },
  linux: ({ runDirectory }) => {
    const helpers = new PoolHelpers();
    return inOrder({ ...linuxPool(helpers), ...linuxCopies(helpers, runDirectory), ...linuxFolders, ...linuxLogs() });
  },
};

/**
 * Wraps the disk so that conflicting calls run one after another. No call then overtakes an earlier call whose caller
 * has stopped waiting.
 */
export function inOrder(disk: VolumeDisk): VolumeDisk {
  const lock = new KeyedLock();
  const onMounts =
    <Input extends unknown[]>(call: (...input: Input) => Promise<void>) =>
    (...input: Input): Promise<void> =>
      lock.run('mounts', () => call(...input));
  const onService =
    <Input extends unknown[], Result>(call: (path: string, ...input: Input) => Promise<Result>) =>
    (path: string, ...input: Input): Promise<Result> =>
      lock.run(/\/[\w@-]+\.[0-9a-f]{12}\b/.exec(path)?.[0] ?? dirname(path), () => call(path, ...input));
  return {
    ...disk,
    convert: onMounts(disk.convert),
    mount: onMounts(disk.mount),
    trim: onMounts(disk.trim),
    unmount: onMounts(disk.unmount),
    mountEarlier: onMounts(disk.mountEarlier),
    load: onService(disk.load),
    createLive: onService(disk.createLive),
    restoreVolumes: onService(disk.restoreVolumes),
    snapshot: onService(disk.snapshot),
    drop: onService(disk.drop),
    difference: onService(disk.difference),
    deleteFile: onService(disk.deleteFile),
    placeFile: onService(disk.placeFile),
    receive: onService(disk.receive),
    commit: onService(disk.commit),
    flatten: onService(disk.flatten),
    mend: onService(disk.mend),
    prepareCheck: onService(disk.prepareCheck),
    removeCopy: onService(disk.removeCopy),
    hasVolume: onService(disk.hasVolume),
    createVolume: onService(disk.createVolume),
    setAside: onService(disk.setAside),
    deleteFolder: onService(disk.deleteFolder),
    unpack: onService(disk.unpack),
    readLog: onService(disk.readLog),
    writeLog: onService(disk.writeLog),
    deleteLog: onService(disk.deleteLog),
  };
}
