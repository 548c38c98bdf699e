import { shellScript } from '#core/node/shell-script.ts';

export const INTERFACES_SCRIPT = shellScript(import.meta.url, 'interfaces.sh');
