import { shellScript } from '#core/node/shell-script.ts';

export const LIVE_FOLDERS_SCRIPT = shellScript(import.meta.url, 'live-folders.sh');
