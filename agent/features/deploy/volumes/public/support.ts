/** Whether this machine can replicate volumes. */
import { existsSync } from 'node:fs';

/** The prefix of the volumes' records in the whole store. */
export const VOLUME_RECORDS = 'volumes/trusted/sets/';

/** The skill that a node announces if it can replicate volumes. */
export const REPLICATION_SKILL = 'btrfs';

/** Whether restic is installed. Backups need it on the holder. */
export const hasRestic = (): boolean => ['/usr/bin', '/usr/local/bin'].some((folder) => existsSync(`${folder}/restic`));

/**
 * The skill that a node announces if it lacks restic. The lack is announced, not the presence, because an agent that
 * never uses restic announces nothing about it.
 */
export const NO_RESTIC_SKILL = 'no-restic';
export const resticSkills = (): string[] => (missingSupport() === null && !hasRestic() ? [NO_RESTIC_SKILL] : []);

/** Returns what this machine lacks to replicate volumes, or null. */
export function missingSupport(): string | null {
  if (!existsSync('/run/systemd/system')) return 'it has no systemd';
  return ['/usr/bin', '/usr/sbin', '/bin', '/sbin'].some((folder) => existsSync(`${folder}/btrfs`))
    ? null
    : 'the package btrfs-progs is not installed';
}

/** Begins the name of a volume that holds one writable file of a Compose project. */
export const FILE_VOLUME_PREFIX = 'file.';
