import { shellScript } from '../../machine/shell-script.ts';

export const KILLED_UNITS = shellScript(import.meta.url, 'killed-units.sh');
export const HOST_PATH_FUNCTIONS = shellScript(import.meta.url, 'host-path.sh');
