import { shellScript } from '#core/node/shell-script.ts';
import { HOST_PATH_FUNCTIONS } from '#agent/platform/workloads/shell/scripts.ts';

export const HOST_PATHS_SCRIPT = HOST_PATH_FUNCTIONS + shellScript(import.meta.url, 'host-paths.sh');
export const OWNER_FILES_SCRIPT = shellScript(import.meta.url, 'owner-files.sh');
export const DISK_USE_SCRIPT = shellScript(import.meta.url, 'disk-use.sh');
