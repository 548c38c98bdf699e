import { shellScript } from '#core/node/shell-script.ts';

export const SET_CLOCK = shellScript(import.meta.url, 'set-clock.sh');
