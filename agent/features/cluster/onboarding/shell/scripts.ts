import { shellScript } from '#core/node/shell-script.ts';

export const WRITE_NOTE = shellScript(import.meta.url, 'write-note.sh');
