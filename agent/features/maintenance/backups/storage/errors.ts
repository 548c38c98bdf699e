import { STATUS } from '#agent/platform/health/common-remedies.ts';
import { advise, inTerminal, pageRemedy } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors, Fault, isFaultAmong } from '#core/errors/fault.ts';

const BACKUP_LIST = pageRemedy('backup list', { panel: 'backups', title: 'Backups' });

export const errors = defineErrors({
  backupDiskNotMounted: {
    code: 'RN-BACKUP-001',
    title: 'the backup disk is not mounted',
    why: "The folder would be on the system's own disk, where a backup fills the card and is lost with it.",
    effect: 'Nothing was written.',
    changedNothing: true,
    ...advise`Mount the disk, and back up again. ${inTerminal('To back up onto the system disk on purpose, add --system-disk in a terminal.')}`,
    retry: 'later',
    exit: EXIT.failed,
  },
  backupDiskUnusable: {
    code: 'RN-BACKUP-002',
    title: 'the backup disk cannot be used',
    why: 'It is full, read-only or failing, or the user who runs the command may not write there.',
    effect: 'Earlier generations, and the objects that this run has copied, can be restored.',
    ...advise`Check the disk, and back up again to resume. If it is full, delete other files there. ${inTerminal('Or lower --keep, which deletes old generations.')}`,
    retry: 'later',
    exit: EXIT.failed,
  },
  backupFolderBusy: {
    code: ERROR_CODE.backupFolderBusy,
    title: 'another backup is using the folder',
    why: 'One run could delete a file that the other needs.',
    effect: 'Nothing was written.',
    changedNothing: true,
    ...advise`Wait until it has finished. ${BACKUP_LIST} lists the schedules.`,
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  backupNotFound: {
    code: 'RN-BACKUP-004',
    title: 'there is no such backup',
    why: 'A backup is named by its folder and, unless it is on this computer, by --on NODE.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    ...advise`Run ${BACKUP_LIST} to list them.`,
    retry: 'never',
    exit: EXIT.failed,
  },
  backupCredentialsRefused: {
    code: ERROR_CODE.backupCredentialsRefused,
    title: 'the credentials of the target are missing or wrong',
    why: 'A remote target needs an access key, an SSH key or a remote of rclone that may read and write there.',
    effect: 'Earlier generations can be restored, and the next run reuses what this one has uploaded.',
    ...advise`Check the key and its rights, and enter it again. ${inTerminal('In a terminal, use --credentials FILE.')}`,
    retry: 'never',
    exit: EXIT.failed,
  },
  rcloneUnavailable: {
    code: ERROR_CODE.rcloneUnavailable,
    title: 'rclone cannot be run',
    why: 'It carries the files of a backup to and from a remote target.',
    effect: 'Nothing was written.',
    changedNothing: true,
    ...inTerminal('Install rclone 1.60 or later, as with `sudo apt install rclone`.'),
    retry: 'never',
    exit: EXIT.failed,
  },
  backupTargetUnreachable: {
    code: ERROR_CODE.backupTargetUnreachable,
    title: 'the target cannot be reached',
    why: 'The network or the server is down, the address is wrong, or the disk was unmounted.',
    effect: 'Earlier generations can be restored, and the next run reuses what this one has uploaded.',
    next: 'Check the address and the connection, and back up again to resume.',
    retry: 'later',
    exit: EXIT.failed,
  },
  backupTargetFull: {
    code: ERROR_CODE.backupTargetFull,
    title: 'the target is full',
    why: 'Its disk is full or read-only, or its quota is used up.',
    effect: 'Earlier generations can be restored, and the next run reuses what this one has uploaded.',
    ...advise`Make room there, and back up again to resume. ${inTerminal('A lower --keep also makes room.')}`,
    retry: 'later',
    exit: EXIT.failed,
  },
  wrongRecoveryKey: {
    code: ERROR_CODE.wrongRecoveryKey,
    title: 'the recovery key does not fit',
    why: "A backup's secrets are sealed to a key that no node has. The first backup saves it on the computer that starts it.",
    effect: 'Objects and volumes can be restored without it, but secrets and the apps that use them cannot.',
    ...advise`Give the whole recovery key. ${inTerminal('In a terminal, use --key-file FILE.')}`,
    retry: 'never',
    exit: EXIT.failed,
  },
  appPartlyRestored: {
    code: 'RN-BACKUP-010',
    title: "an app's data was not restored completely",
    why: 'The backup could not be read, or the app did not stop or start.',
    effect: 'Some of its volumes may be restored. Their earlier contents are kept.',
    next: 'Remove the cause and restore it again, or return to a snapshot. Then start the app.',
    retry: 'never',
    exit: EXIT.failed,
  },
  restoreUnfinished: {
    code: ERROR_CODE.restoreUnfinished,
    title: 'the restore has not finished',
    why: 'It was cancelled or interrupted, or the node that runs it cannot be reached.',
    effect: "What it has restored stays. Each app has all of its old volumes, or all of the backup's.",
    ...advise`See ${STATUS}, and restore again.`,
    retry: 'never',
    exit: EXIT.failed,
  },
  backupFailed: {
    code: ERROR_CODE.backupFailed,
    title: 'the backup has failed',
    why: 'The node that ran it could not copy everything, lost its process, or could not record the result.',
    effect: 'Earlier generations can be restored.',
    ...inTerminal('Check the node with `robonet doctor`.'),
    retry: 'later',
    exit: EXIT.failed,
  },
  nodePartlyRestored: {
    code: ERROR_CODE.nodePartlyRestored,
    title: 'a replaced node is only partly restored',
    why: 'The message names each part that is not back, and its cause.',
    effect: 'The node is a member, and has the other parts.',
    next: 'Remove the causes, and restore the node again.',
    retry: 'never',
    exit: EXIT.partlyFailed,
  },
  resticUnavailable: {
    code: ERROR_CODE.resticUnavailable,
    title: 'a node cannot run restic',
    why: 'restic reads volumes and host paths on the node that has them. A scheduled backup installs it if apt works.',
    effect: 'The backup keeps its earlier copy of those files.',
    ...inTerminal('Run `robonet image setup --on NODE`, or `sudo apt install restic` there.'),
    retry: 'later',
    exit: EXIT.failed,
  },
  resticFailed: {
    code: ERROR_CODE.resticFailed,
    title: 'restic has failed',
    why: 'It could not read a file or ran out of memory, or the target has damaged what it wrote.',
    effect: 'The backup keeps its earlier copy of those files.',
    ...inTerminal(
      'Check the node with `robonet doctor`, and run the backup again. --exclude leaves out an unreadable file.',
    ),
    retry: 'later',
    exit: EXIT.failed,
  },
});

/** The start of the error message for each file that a restore could not bring back intact. */
export const DAMAGED = 'damaged in the backup';

/** Whether the error of a restored item says that the backup's files for it are damaged or gone. */
export const isDamageText = (error: string): boolean =>
  /(?:damaged in|unreadable in|missing from) the backup|^(?:damaged|missing)\b/.test(error);

export const backupGone = (path: string): Fault =>
  new Fault(
    errors.backupTargetUnreachable,
    `the backup is no longer in ${path}: its disk is not mounted, or it was moved`,
    {
      effect: 'What was copied until then stays.',
      next: 'Mount the disk, and run the command again.',
    },
  );

/** Whether the error concerns the whole target. Such an error ends a run, because it would repeat for every file. */
export function isTargetFault(error: unknown): boolean {
  return isFaultAmong(error, [
    ERROR_CODE.backupCredentialsRefused,
    ERROR_CODE.backupTargetUnreachable,
    ERROR_CODE.backupTargetFull,
  ]);
}

/** The start of the error message for a host path that a restore has left as it is. */
export const NOT_FILLED = 'it was not filled, because it holds files';
