import { shellScript } from '#core/node/shell-script.ts';

export const DESCRIBE_SYSTEM = shellScript(import.meta.url, 'describe-system.sh');
