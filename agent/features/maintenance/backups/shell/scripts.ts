import { shellScript } from '#core/node/shell-script.ts';

export const READ_BACKUP = shellScript(import.meta.url, 'read-backup.sh');
export const RUN_RESTIC = shellScript(import.meta.url, 'restic.sh');
export const LIVE_FILES_SCRIPT = shellScript(import.meta.url, 'live-files.sh');
