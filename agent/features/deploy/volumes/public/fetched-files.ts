/**
 * Remembers the files that this user has copied out of apps. `app up` merges a later edit of such a file against the
 * version that was fetched.
 */
import { hash } from 'node:crypto';
import { mkdirSync, readFileSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import * as z from 'zod';
import { APP_LIMITS } from '#agent/lib/compose/limits.ts';
import { asInvokingUser, type Environment } from '#mesh/driver/operator/user-folder.ts';

const FILE_NAME = 'fetched-files.json';
const ENTRIES_MAX = 5_000;

/** The real path and the SHA-256 of each file, oldest first. */
const entries = z.array(z.tuple([z.string(), z.hex().length(64)]));

/** Returns the hash that each fetched file had, by its real path. Without the record, an edit is merely a conflict. */
export function fetchedFiles(env: Environment): Map<string, string> {
  try {
    const text = asInvokingUser(env, (folder) => readFileSync(join(folder, FILE_NAME), 'utf8'));
    return new Map(entries.parse(JSON.parse(text)));
  } catch {
    return new Map();
  }
}

/** Returns the hash that marks a file as exported from this app's source. It matches no file of a volume. */
export const exportedHash = (app: string, bytes: Uint8Array): string =>
  hash('sha256', Buffer.concat([Buffer.from(`${app}\0`), bytes]));

/** Records files that were just copied, as far as `app up` would compare them. */
export function rememberFetched(
  env: Environment,
  paths: readonly string[],
  hashOf = (bytes: Uint8Array): string => hash('sha256', bytes),
): void {
  const known = fetchedFiles(env);
  const depthOf = (path: string): number => path.split(sep).length;
  try {
    for (const path of paths.toSorted((a, b) => depthOf(a) - depthOf(b)).slice(0, APP_LIMITS.ownerFilesMax)) {
      const real = realpathSync(path);
      known.delete(real);
      if (statSync(real).size <= APP_LIMITS.fileBytesMax) known.set(real, hashOf(readFileSync(real)));
    }
    asInvokingUser(env, (folder) => {
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      writeFileSync(join(folder, FILE_NAME), JSON.stringify([...known].slice(-ENTRIES_MAX)), { mode: 0o600 });
    });
  } catch {
    // The copy has succeeded, also for a user without a writable home folder.
  }
}
