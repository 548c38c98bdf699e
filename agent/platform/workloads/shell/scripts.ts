import { shellScript } from '#core/node/shell-script.ts';

export const KILLED_UNITS = shellScript(import.meta.url, 'killed-units.sh');
export const HOST_PATH_FUNCTIONS = shellScript(import.meta.url, 'host-path.sh');
export const MOUNT_FUNCTIONS = shellScript(import.meta.url, 'mounts.sh');
export const DNS_FUNCTIONS = shellScript(import.meta.url, 'dns.sh');
export const NETWORK_FUNCTIONS = shellScript(import.meta.url, 'network.sh');
export const KEEP_FUNCTIONS = shellScript(import.meta.url, 'files-beside.sh', 'kept-containers.sh');
export const STORE_FUNCTIONS = shellScript(import.meta.url, 'stored-files.sh');
export const FIREWALL_SCRIPT = shellScript(import.meta.url, 'firewall.sh');
export const ROUTE_FUNCTIONS = shellScript(import.meta.url, 'routes.sh');
export const SERVICE_SCRIPT = shellScript(import.meta.url, 'service.sh');
export const CONTAINER_SCRIPT = shellScript(import.meta.url, 'container.sh');
export const CHECKS_SCRIPT = shellScript(import.meta.url, 'checks.sh');
export const EXEC_SCRIPT = shellScript(import.meta.url, 'exec.sh');
export const JOB_SCRIPT = shellScript(import.meta.url, 'job.sh');
export const BUILD_SCRIPT = shellScript(import.meta.url, 'build.sh');
export const BUILD_INSPECT_SCRIPT = shellScript(import.meta.url, 'build-inspect.pl');
export const IMAGES_SCRIPT = shellScript(import.meta.url, 'images.sh');
export const DATA_FOLDERS_SCRIPT = shellScript(import.meta.url, 'data-folders.sh');
export const OWNER_SCRIPT = shellScript(import.meta.url, 'volume-owner.sh');
export const GUARD_FUNCTIONS = shellScript(import.meta.url, 'memory-guard.sh');
export const GUARD_LOOP = shellScript(import.meta.url, 'memory-guard-loop.sh');
export const FENCE = shellScript(import.meta.url, 'fence.sh');
export const STORAGE_SCRIPT = shellScript(import.meta.url, 'storage.sh');
const GATE_CALLS = 'sync-gate/system-calls.pl';
export const GATE_LISTENER = shellScript(
  import.meta.url,
  GATE_CALLS,
  'sync-gate/classify.pl',
  'sync-gate/sqlite-journal.pl',
  'sync-gate/ungated-data.pl',
  'sync-gate/listener.pl',
);
export const GATE_START = shellScript(import.meta.url, GATE_CALLS, 'sync-gate/start.pl');
export const GATE_ENTER = shellScript(import.meta.url, GATE_CALLS, 'sync-gate/enter.pl');
