import { shellScript } from '../../machine/shell-script.ts';

export const KILLED_UNITS = shellScript(import.meta.url, 'killed-units.sh');
export const HOST_PATH_FUNCTIONS = shellScript(import.meta.url, 'host-path.sh');
export const MOUNT_FUNCTIONS = shellScript(import.meta.url, 'mounts.sh');
export const DNS_FUNCTIONS = shellScript(import.meta.url, 'dns.sh');
export const NETWORK_FUNCTIONS = shellScript(import.meta.url, 'network.sh');
export const ROUTE_FUNCTIONS = shellScript(import.meta.url, 'routes.sh');
export const SERVICE_SCRIPT = shellScript(import.meta.url, 'service.sh');
export const CONTAINER_SCRIPT = shellScript(import.meta.url, 'container.sh');
export const CHECKS_SCRIPT = shellScript(import.meta.url, 'checks.sh');
export const IMAGES_SCRIPT = shellScript(import.meta.url, 'images.sh');
export const DATA_FOLDERS_SCRIPT = shellScript(import.meta.url, 'data-folders.sh');
export const OWNER_SCRIPT = shellScript(import.meta.url, 'volume-owner.sh');
export const GUARD_FUNCTIONS = shellScript(import.meta.url, 'memory-guard.sh');
export const GUARD_LOOP = shellScript(import.meta.url, 'memory-guard-loop.sh');
export const FENCE = shellScript(import.meta.url, 'fence.sh');
export const STORAGE_SCRIPT = shellScript(import.meta.url, 'storage.sh');
