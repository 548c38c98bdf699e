/**
 * Two executables: the one in use, and the one before it. A release takes its place by one rename, after the way back was made sure of; power may fail
 * between any two steps here.
 */
import { chmodSync, existsSync, linkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { utf8 } from '#core/bytes/bytes.ts';
import { attempt, moveAside, removeFile, replaceFile } from '#core/node/disk.ts';
import { previousPath, TRIAL_NAME } from '#provisioner/plan/gate.ts';
import type { Release } from './release.ts';
import { type Expected, trialText } from './trial-file.ts';

/** Where a release lies while it is looked at; what an interrupted update left there is overwritten. */
export function freshPath(executable: string): string {
  return join(dirname(executable), '.robonet.new');
}

/** Make the previous executable the next one, too: there is nothing to unpack. */
export function takePrevious(executable: string): boolean {
  const previous = previousPath(executable);
  if (!existsSync(previous)) return false;
  link(previous, freshPath(executable));
  return true;
}

export interface Placing {
  readonly executable: string;
  readonly stateDirectory: string;
  readonly from: Release;
  readonly to: Release;
  readonly expected: Expected;
}

/** Put the release at {@link freshPath} in place of the executable; from its next start on it is on trial. */
export function placeRelease({ executable, stateDirectory, from, to, expected }: Placing): void {
  const [previous, fresh] = [previousPath(executable), freshPath(executable)];
  // It was private while it was unverified. The agent is also the command that every user runs.
  attempt('write', fresh, () => {
    chmodSync(fresh, 0o755);
  });
  link(executable, `${previous}.new`);
  moveAside(`${previous}.new`, previous);
  replaceFile(join(stateDirectory, TRIAL_NAME), utf8(trialText({ from, to, expected })));
  moveAside(fresh, executable);
}

/** A second name, so that the executable is never missing. */
function link(path: string, name: string): void {
  removeFile(name);
  attempt('write', name, () => {
    linkSync(path, name);
  });
}
