/** Whether this machine can replicate volumes. */
import { existsSync } from 'node:fs';

/** The prefix of the volumes' records in the whole store. */
export const VOLUME_RECORDS = 'volumes/trusted/sets/';

/** What a node announces if it can. */
export const REPLICATION_SKILL = 'btrfs';

/** Backups need it on the holder. */
export const hasRestic = (): boolean => ['/usr/bin', '/usr/local/bin'].some((folder) => existsSync(`${folder}/restic`));

/** The lack is announced, because an agent that never uses restic announces nothing about it. */
export const NO_RESTIC_SKILL = 'no-restic';
export const resticSkills = (): string[] => (missingSupport() === null && !hasRestic() ? [NO_RESTIC_SKILL] : []);

/** What it lacks, or null. */
export function missingSupport(): string | null {
  if (!existsSync('/run/systemd/system')) return 'it has no systemd';
  return ['/usr/bin', '/usr/sbin', '/bin', '/sbin'].some((folder) => existsSync(`${folder}/btrfs`))
    ? null
    : 'the package btrfs-progs is not installed';
}
