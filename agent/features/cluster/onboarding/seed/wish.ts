/** Stores the seed's join options until the machine is a member. They may contain an invitation, a secret that is destroyed after use. */
import { join } from 'node:path';
import { openSync, closeSync, fsyncSync } from 'node:fs';
import { hex } from '#core/bytes/bytes.ts';
import { ensureDirectory, readWholeFile, removeFile, replaceFile, writeAll } from '#core/node/disk.ts';
import { parseToken } from '#mesh/admission/token.ts';
import type { JoinOptions } from '#mesh/node/state/views.ts';
import { decodeIntent, encodeIntent } from '#mesh/node/state/joiner.ts';

const WISH_BYTES_MAX = 32 * 1024;

/** Stores the join options, replacing any earlier ones. */
export function rememberWish(stateDirectory: string, wish: JoinOptions): void {
  ensureDirectory(stateDirectory);
  replaceFile(pathIn(stateDirectory), encodeIntent(wish));
}

/** The stored join options, if any. */
export function openWish(stateDirectory: string): JoinOptions | null {
  const bytes = readWholeFile(pathIn(stateDirectory), WISH_BYTES_MAX);
  return bytes === undefined ? null : (decodeIntent(bytes) ?? null);
}

/** Whether `wish` asks for admission to a mesh whose invitation is stored. */
export function isInvitedAlready(stateDirectory: string, wish: JoinOptions): boolean {
  if (wish.mode !== 'request' || wish.mesh === null) return false;
  const stored = openWish(stateDirectory);
  const parsed = stored?.mode === 'token' ? parseToken(stored.token) : undefined;
  return (
    parsed?.kind === 'token' &&
    [parsed.token.meshName, hex(parsed.token.meshId), hex(parsed.token.meshId).slice(0, 16)].includes(wish.mesh)
  );
}

/**
 * Deletes the stored join options. It overwrites the file first, because removal alone leaves its bytes on the SD card.
 */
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
