/**
 * Manages the current and the previous executable. A release is installed with one rename, after the rollback copy exists. Power may fail between any two
 * steps.
 */
import { chmodSync, existsSync, linkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { utf8 } from '#core/bytes/bytes.ts';
import { attempt, moveAside, removeFile, replaceFile } from '#core/node/disk.ts';
import { previousPath, TRIAL_NAME } from '#provisioner/plan/gate.ts';
import type { Release } from './release.ts';
import { type Expected, trialText } from './trial-file.ts';

/**
 * Returns the path at which a new executable is staged and verified. Leftovers from an interrupted update are
 * overwritten.
 */
export function freshPath(executable: string): string {
  return join(dirname(executable), '.robonet.new');
}

/** Stages the previous executable for installation, as a rollback. Returns false if there is none. */
export function takePrevious(executable: string): boolean {
  const previous = previousPath(executable);
  if (!existsSync(previous)) return false;
  link(previous, freshPath(executable));
  return true;
}

export interface Installation {
  readonly executable: string;
  readonly stateDirectory: string;
  readonly from: Release;
  readonly to: Release;
  readonly expected: Expected;
}

/** Replaces the executable with the release at {@link freshPath}. Its trial begins at the next start. */
export function placeRelease({ executable, stateDirectory, from, to, expected }: Installation): void {
  const previous = previousPath(executable);
  const fresh = freshPath(executable);
  // The file was private while it was unverified. The agent is also the command that every user runs.
  attempt('write', fresh, () => {
    chmodSync(fresh, 0o755);
  });
  link(executable, `${previous}.new`);
  moveAside(`${previous}.new`, previous);
  replaceFile(join(stateDirectory, TRIAL_NAME), utf8(trialText({ from, to, expected })));
  moveAside(fresh, executable);
}

/** Makes `name` a hard link to `path`. Unlike a move, this never leaves the executable missing. */
function link(path: string, name: string): void {
  removeFile(name);
  attempt('write', name, () => {
    linkSync(path, name);
  });
}
