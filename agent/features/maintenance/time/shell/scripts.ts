import { shellScript } from '#agent/platform/machine/shell-script.ts';

export const SET_CLOCK = shellScript(import.meta.url, 'set-clock.sh');
