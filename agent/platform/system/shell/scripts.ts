import { shellScript } from '../../machine/shell-script.ts';

export const APT_FUNCTIONS = shellScript(import.meta.url, 'apt.sh');
export const SYSTEM_SCRIPT = shellScript(import.meta.url, 'copy.sh', 'apt.sh', 'boot-pc.sh', 'boot-pi.sh', 'update.sh');
export const BOOT_HOOK = shellScript(import.meta.url, 'enter-copy.sh');
export const PROBE_SCRIPT = shellScript(import.meta.url, 'probe.sh');
export const WATCHDOG_SCRIPT = shellScript(import.meta.url, 'watchdog.sh');
