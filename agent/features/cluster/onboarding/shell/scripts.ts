import { shellScript } from '#agent/platform/machine/shell-script.ts';

export const WRITE_NOTE = shellScript(import.meta.url, 'write-note.sh');
