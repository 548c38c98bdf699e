/**
 * Puts the journals that running containers have beside a mounted file, such as SQLite's WAL, into a snapshot
 * (docs/internals/sync-gate.md#in-snapshots).
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { JOURNAL_REGISTRY } from '#agent/platform/workloads/containers.ts';
import type { Pause } from '#agent/platform/workloads/pause.ts';
import { trySystemCall } from '#core/node/try-system-call.ts';
import { linesOf } from './run.ts';
import { COPY_JOURNALS, WITHDRAW_JOURNALS } from './shell/scripts.ts';

export const PERL = '/usr/bin/perl';
/** The numbers of the system calls `statx` and `lgetxattr` on x86-64 and on ARM64. */
const SYSTEM_CALLS = process.arch === 'x64' ? ['332', '192'] : ['291', '9'];
/** The first arguments of a script that begins with shell/journal-functions.pl. */
export const JOURNAL_ARGUMENTS = [JOURNAL_REGISTRY, ...SYSTEM_CALLS];
const UNPAUSED_ATTEMPTS = 2;
const PAUSED_ATTEMPTS = 2;

interface Steps {
  /** `copy` and `check` return the lines that shell/copy-journals.pl prints. */
  readonly copy: () => Promise<readonly string[]>;
  readonly check: () => Promise<readonly string[]>;
  readonly take: (isRepeated: boolean) => Promise<'lost' | 'taken' | 'unchanged'>;
  readonly drop: () => Promise<void>;
  readonly pause: (services: readonly string[]) => Promise<Pause>;
}

/** Whether a container has registered a mounted file in this live subvolume. True if the registry changes meanwhile. */
function hasRegistration(live: string): boolean {
  const search = (): boolean =>
    readdirSync(JOURNAL_REGISTRY, { recursive: true, withFileTypes: true }).some(
      (entry) => entry.isFile() && readFileSync(join(entry.parentPath, entry.name), 'utf8').includes(`\0${live}/`),
    );
  return existsSync(JOURNAL_REGISTRY) && trySystemCall(search) !== false;
}

/** Runs shell/copy-journals.pl, unless it would find nothing to do. */
export async function runJournalScript(
  command: 'check' | 'copy',
  live: string,
  ...snapshot: readonly string[]
): Promise<readonly string[]> {
  if (!hasRegistration(live)) return [];
  return linesOf('exec "$@"', PERL, '-e', COPY_JOURNALS, ...JOURNAL_ARGUMENTS, command, live, ...snapshot);
}

/** Keeps the journals that stopped containers still have from being applied to these volumes, or copied into them. */
export async function withdrawJournals(live: string, volumes: readonly string[]): Promise<void> {
  if (hasRegistration(live))
    await linesOf('exec "$@"', PERL, '-e', WITHDRAW_JOURNALS, ...JOURNAL_ARGUMENTS, live, ...volumes);
}

/** Whether the copied journals belong to the state that the snapshot has of their files. */
function isConsistent(copied: readonly string[], checked: readonly string[]): boolean {
  const hasSameWord = (line: string, index: number): boolean => {
    const [, ...before] = line.split(' ');
    const [, ...after] = checked[index]?.split(' ') ?? [];
    return before.some((word, column) => word !== '-' && word === after[column]);
  };
  return copied.length === checked.length && copied.every(hasSameWord);
}

/**
 * Copies the journals and takes a snapshot, and repeats both if a mounted file was written in between. For the later
 * attempts it pauses the service. Those are checked too, because a pause ends by itself if the disk is slow.
 */
export async function snapshotWithJournals(steps: Steps): ReturnType<Steps['take']> {
  let services: readonly string[] = [];
  for (let attempt = 0; attempt < UNPAUSED_ATTEMPTS + PAUSED_ATTEMPTS; attempt += 1) {
    const pause = attempt < UNPAUSED_ATTEMPTS ? undefined : await steps.pause(services);
    let copied: readonly string[];
    try {
      copied = await steps.copy();
      const outcome = await steps.take(attempt > 0);
      if (outcome !== 'taken') return outcome;
    } finally {
      pause?.end();
      await pause?.ended;
    }
    const checked = await steps.check();
    if (isConsistent(copied, checked)) return 'taken';
    await steps.drop();
    services = [...new Set([...copied, ...checked].map((line) => line.replace(/ .*/, '')))];
  }
  throw new Error(`a mounted file of ${services.join(' and ')} was written during each attempt at a snapshot`);
}
