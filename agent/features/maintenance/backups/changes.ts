import { backUpNow, dismissRestores, endBackups, restoreApp, scheduleBackup } from './public/changes.ts';
import { replaceNode } from './public/replacement-change.ts';
import { startRestore } from './public/restore-change.ts';

export const changes = [scheduleBackup, backUpNow, endBackups, restoreApp, startRestore, dismissRestores, replaceNode];
