import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  'RN-BACKUP-001': {
    title: 'the backup disk is not mounted',
    why: "The folder would be on the system's own disk, where a backup fills the card and is lost with it.",
    effect: 'Nothing was written.',
    changedNothing: true,
    next: 'Mount the disk and run the command again. To back up onto the system disk on purpose, add --system-disk.',
    retry: 'later',
    exit: EXIT.failed,
  },
  'RN-BACKUP-002': {
    title: 'the backup disk cannot be used',
    why: 'It is full, read-only or failing, or the user who runs the command may not write there.',
    effect: 'Earlier generations, and the objects that this run has copied, can be restored.',
    next: 'Check the disk and run the command again to resume. A lower --keep frees the space of old generations.',
    retry: 'later',
    exit: EXIT.failed,
  },
  'RN-BACKUP-003': {
    title: 'another backup is using the folder',
    why: 'One run could delete a file that the other needs.',
    effect: 'Nothing was written.',
    changedNothing: true,
    next: 'Wait until it has finished. `robonet store backups` lists the schedules.',
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  'RN-BACKUP-004': {
    title: 'there is no such backup',
    why: 'A backup is named by its folder and, unless it is on this computer, by --on NODE.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    next: 'Run `robonet store backups` to list them.',
    retry: 'never',
    exit: EXIT.failed,
  },
});
