/**
 * Marks a machine whose seed file names no mesh, from `seed apply` until it has an owner. Only such a machine can be
 * claimed.
 */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { readWholeFile, removeFile, replaceFile } from '#core/node/disk.ts';

/**
 * Stored instead of a digest if there is no setup code, so that a damaged file is never mistaken for a machine without
 * a code.
 */
export const NO_SETUP_CODE = 'none';

const pathIn = (stateDirectory: string): string => join(stateDirectory, 'seed-setup');

/** Returns the SHA-256 digest of a setup code, ignoring letter case, spaces and dashes. */
export function setupCodeDigest(code: string): string {
  return hash(
    'sha256',
    code
      .normalize()
      .toLowerCase()
      .replace(/[\s\p{Pd}]/gu, ''),
  );
}

export function offerSetup(stateDirectory: string, code: string | undefined): void {
  replaceFile(pathIn(stateDirectory), Buffer.from(code === undefined ? NO_SETUP_CODE : setupCodeDigest(code)));
}

/** Returns the digest of the machine's setup code, or `NO_SETUP_CODE`. Undefined if the machine cannot be claimed. */
export function setupOffer(stateDirectory: string): string | undefined {
  const bytes = readWholeFile(pathIn(stateDirectory), 4_096);
  return bytes && Buffer.from(bytes).toString();
}

export function endSetupOffer(stateDirectory: string): void {
  removeFile(pathIn(stateDirectory));
}
