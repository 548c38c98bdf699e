import { shellScript } from '#agent/platform/machine/shell-script.ts';

export const DESCRIBE_SYSTEM = shellScript(import.meta.url, 'describe-system.sh');
