import { shellScript } from '../shell-script.ts';

export const APT_FUNCTIONS = shellScript(import.meta.url, 'apt.sh');
export const BTRFS_FUNCTIONS = shellScript(import.meta.url, 'btrfs.sh');
