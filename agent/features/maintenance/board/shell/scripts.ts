import { shellScript } from '#agent/platform/machine/shell-script.ts';

export const INTERFACES_SCRIPT = shellScript(import.meta.url, 'interfaces.sh');
