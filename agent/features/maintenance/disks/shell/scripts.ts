import { shellScript } from '#core/node/shell-script.ts';
import { APT_FUNCTIONS, BTRFS_FUNCTIONS } from '#core/node/shell/scripts.ts';

const script = (file: string): string => shellScript(import.meta.url, 'functions.sh', file);

export const LIST = script('list.sh');
export const FORMAT = APT_FUNCTIONS + BTRFS_FUNCTIONS + script('format.sh');
export const MOUNT = script('mount.sh');
export const FOLDERS = APT_FUNCTIONS + script('folders.sh');
