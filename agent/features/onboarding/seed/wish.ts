/**
 * How this machine is to get into its mesh, from its seed until it is a member. It may hold an invitation: a secret that is
 * destroyed as soon as it has been used.
 */
import { join } from 'node:path';
import { openSync, closeSync, fsyncSync } from 'node:fs';
import { ensureDirectory, readWholeFile, removeFile, replaceFile, writeAll } from '#core/node/disk.ts';
import type { JoinOptions } from '#mesh/swarm/views.ts';
import { decodeIntent, encodeIntent } from '#mesh/swarm/joiner.ts';

const WISH_BYTES_MAX = 32 * 1024;

/** Keep a wish, in place of any former one. */
export function rememberWish(stateDirectory: string, wish: JoinOptions): void {
  ensureDirectory(stateDirectory);
  replaceFile(pathIn(stateDirectory), encodeIntent(wish));
}

/** The wish that is still open. */
export function openWish(stateDirectory: string): JoinOptions | null {
  const bytes = readWholeFile(pathIn(stateDirectory), WISH_BYTES_MAX);
  return bytes === undefined ? null : (decodeIntent(bytes) ?? null);
}

/** It came true, or never will: overwritten first, since removing a file leaves its bytes on the card. */
export function destroyWish(stateDirectory: string): void {
  const path = pathIn(stateDirectory);
  const bytes = readWholeFile(path, WISH_BYTES_MAX);
  if (bytes === undefined) return;
  const descriptor = openSync(path, 'r+');
  try {
    writeAll(descriptor, new Uint8Array(bytes.length), undefined, 0);
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
  removeFile(path);
}

function pathIn(stateDirectory: string): string {
  return join(stateDirectory, 'seed-wish');
}
