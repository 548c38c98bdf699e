/** Disks, volumes, stored files and backups. */
import { CANNOT_SAVE, MAY_BE_DAMAGED, UNAFFECTED, UNKNOWN, type Wordings } from './wording.ts';

const NOT_BACKED_UP = 'Changes since its last good run are not in it.';
const NOT_RESTORED = 'Some data has not returned.';
const WHEN_FULL = 'Once it is full, new data is not saved.';
const FREE_SPACE = 'Delete files on that disk, or plug in a larger disk.';

export const DATA_WORDINGS: Wordings = {
  DISK_UNUSED: ['{text}', 'Nothing on it changes unless you choose it.'],
  DISK_FULL: ['{text}', CANNOT_SAVE, FREE_SPACE],
  DISK_FILLING: ['{text}', WHEN_FULL, FREE_SPACE],
  DISK_READ_ONLY: [
    'The disk at {title} on {nodes} takes no more writes',
    MAY_BE_DAMAGED,
    'Check its cable, then restart {nodes}.',
  ],
  DISK_UNAVAILABLE: [
    'The disk at {title} on {nodes} cannot be read',
    'The data on it is out of reach.',
    'Check its cable or its server.',
  ],
  DISK_UNWATCHED: ['The free space of {title} on {nodes} is unknown', 'It could fill up without a warning.'],
  DATA_DISK_MISSING: [
    '{nodes} cannot find {its|their} data disk',
    'The data on it is out of reach.',
    'Check its cable and power. Choose another disk only if it is gone for good.',
  ],
  DRAIN_STUCK: ['{text}', 'Some data may still be only on {nodes}, so do not unplug it.'],
  DATA_DISK_MOVING: ['{text}', 'The data may need both disks until the move has finished.'],
  DATA_DISK_LOSS: ['{text}', 'What could not be read is missing on the new disk.'],

  VOLUME_WAITING: ['{apps} cannot get at {its|their} data', UNKNOWN],
  VOLUME_DEVICE_APPEARED: ['{text}', UNKNOWN],
  VOLUME_UNAVAILABLE: [
    'The data disk of {nodes} is full or not working',
    CANNOT_SAVE,
    "Check the disk's cable, power and free space. If that does not help, restart {nodes}.",
  ],
  VOLUME_CHANGES_LOST: [
    '{apps} moved to another node after a failure',
    'The last changes before that may be lost.',
    'Check the latest entries in {apps}, then dismiss this.',
  ],
  VOLUME_DAMAGED: [
    'The spare copy of {apps} on {nodes} is damaged',
    'That copy cannot be used until it is replaced.',
    'Wait for the new copy. If this recurs, replace the disk.',
  ],
  'VOLUME_DAMAGED critical': ['Files of {apps} on {nodes} are damaged', 'They cannot be read there.'],
  VOLUME_LAGGING: [
    'A spare copy of {apps} is out of date',
    'The latest changes of {apps} have fewer copies than usual.',
    'Leave all nodes on. If this lasts, check their network and disks.',
  ],
  VOLUME_UNPROTECTED: ['{apps} {has|have} no spare copy', 'If that disk fails, only a backup can bring the data back.'],
  VOLUME_SAVES_WAITING: [
    '{apps} cannot finish saving',
    'Each save waits until {nodes} reaches the other nodes.',
    'Check the network of {nodes}.',
  ],
  VOLUME_RESTART_NEEDED: [
    '{apps} would not move to another node after a failure',
    'If that node fails, {apps} {waits|wait} for it.',
    'Restart {apps}.',
  ],
  VOLUME_FILES_BESIDE: [
    '{apps} would not move to another node after a failure',
    'A spare copy could lack the last saves.',
  ],
  VOLUME_CONTAINER_KEPT: [
    '{nodes} {keeps|keep} a former container of {apps}',
    'It has saved files that are in no volume, copy or backup.',
  ],
  VOLUME_INCOMPLETE: [
    'A folder of {apps} is not being copied',
    'Spare copies and snapshots lack that folder.',
    'Restart {apps}.',
  ],
  VOLUME_POOL_OUTDATED: [
    '{nodes} cannot receive every copy from other nodes',
    'The spare copies there may be out of date.',
  ],
  VOLUME_FOUND: ['{nodes} {has|have} found data of earlier apps', 'It is not used or backed up until you recover it.'],
  VOLUME_DISK_LOW: ['The data disk of {nodes} is running out of space', CANNOT_SAVE, FREE_SPACE],
  'VOLUME_DISK_LOW critical': ['The data disk of {nodes} is full or nearly full', CANNOT_SAVE, FREE_SPACE],
  VOLUME_NEAR_LIMIT: ['{text}', 'At the limit the app is stopped, and keeps its data.'],

  OBJECT_REDUNDANCY: [
    'Stored files have fewer copies than they should',
    'Another failure could lose stored files.',
    'Bring every node online, with free space.',
  ],
  'OBJECT_REDUNDANCY critical': [
    'Some stored files cannot be read',
    'Some stored files are lost unless an offline node or a backup has them.',
    'Switch all nodes on. Otherwise restore the files from a backup.',
  ],
  OBJECT_KEY: ['{text}', 'If that node fails, the stored files cannot be read.'],
  OBJECT_INDEX: ['The list of stored files on {nodes} is incomplete', 'Some stored files may be out of reach.'],
  OBJECT_DISK: ['{text}', CANNOT_SAVE],
  OBJECT_DISK_MISSING: [
    '{nodes} cannot find the disk for stored files',
    'The data on it is out of reach.',
    'Check its cable and power.',
  ],
  OBJECT_DAMAGED: ['{text}', 'A file is lost if it has no intact copy.'],

  BACKUP_MISSING: ['{text}', 'After a mistake or a failed disk, it may be gone for good.'],
  BACKUP_FAILED: [
    'The backup to {title} has failed',
    NOT_BACKED_UP,
    'Check that its disk or server is connected and has room, or find the cause in the details. Then back up again.',
  ],
  BACKUP_OVERDUE: ['The backup to {title} is overdue', NOT_BACKED_UP],
  BACKUP_UNREACHABLE: ['The backup to {title} is out of reach', 'Nothing can be restored from that backup now.'],
  BACKUP_UNFINISHED: ['The first backup to {title} has not finished', 'It does not protect your data yet.'],
  BACKUP_UNRECORDED: [
    'Only {nodes} knows how the last backup to {title} ended',
    'The other nodes show an earlier run meanwhile.',
    'Switch on the nodes that are off.',
  ],
  BACKUP_INCOMPLETE: [
    'The backup to {title} is incomplete',
    'Passwords and the settings of apps may not return from it.',
  ],
  BACKUP_DAMAGED: [
    'The backup to {title} has had missing or damaged files',
    'Its newest run is complete, but older ones may be lost.',
    'Check that disk, and replace it if it is failing.',
  ],
  BACKUP_WITHOUT_RESTIC: ['The backup to {title} is slow', UNAFFECTED],
  BACKUP_DISK_FILLING: [
    'The backup to {title} is running out of space',
    'Once it is full, new data is not backed up.',
    'Delete other files there, or use a larger disk.',
  ],
  BACKUP_SHORT_HISTORY: [
    'The backup to {title} keeps only recent runs',
    'A loss that you notice late cannot be undone.',
  ],
  BACKUP_DATA_LOST: [
    'Much of your data has disappeared',
    'The backup to {title} keeps an earlier copy.',
    'If you did not delete it, check its disk, and get it from that backup.',
  ],
  BACKUP_DRILL_FAILED: [
    '{apps} did not start from {its|their} backup in a drill',
    'That backup may not bring {apps} back.',
    'Back up again, and repeat the drill.',
  ],
  RESTORE_NEEDED: [
    'The stored files are gone',
    'The backup to {title} has an earlier copy.',
    'Restore them from that backup.',
  ],
  RESTORE_RUNNING: ['A restore is running', NOT_RESTORED, 'Leave the nodes and the backup connected.'],
  RESTORE_STOPPED: ['A restore has stopped before its end', NOT_RESTORED],
  RESTORE_INCOMPLETE: [
    'The last restore is incomplete',
    NOT_RESTORED,
    'Run it again, or dismiss this to do without the rest.',
  ],
};
