import { shellScript } from '#agent/platform/machine/shell-script.ts';

const script = (file: string): string => shellScript(import.meta.url, 'functions.sh', file);

export const LIST = script('list.sh');
export const FORMAT = script('format.sh');
export const MOUNT = script('mount.sh');
export const FOLDERS = script('folders.sh');
