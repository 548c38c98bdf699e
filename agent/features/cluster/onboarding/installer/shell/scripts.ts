import { shellScript } from '#core/node/shell-script.ts';

export const STICK_SCRIPT = shellScript(import.meta.url, 'disks.sh', 'stick.sh');
export const NETWORK_SCRIPT = shellScript(import.meta.url, 'disks.sh', 'network.sh');
