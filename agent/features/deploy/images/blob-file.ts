/** Writes large files without starving the disk, and resumes the download of a blob at the end of its file. */
import { createReadStream, statSync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Bytes } from './public/compression.ts';
import { type Descriptor, verified } from './public/manifests.ts';

const UNSYNCED_BYTES_MAX = 4 * 1_024 * 1_024;

export const sizeOf = (file: string): number => statSync(file, { throwIfNoEntry: false })?.size ?? 0;

/**
 * Writes a file and syncs it every few megabytes. This keeps the disk's queue short, because every fsync of the agent
 * and the apps waits behind it. The first `keptBytes` are already in the file and are skipped; they must end at a
 * boundary between pieces.
 */
export async function writePaced(
  path: string,
  pieces: Bytes,
  onSize?: (bytes: number) => void,
  keptBytes = 0,
): Promise<void> {
  const file = await open(path, keptBytes === 0 ? 'w' : 'a');
  try {
    let bytes = 0;
    let syncedBytes = keptBytes;
    for await (const piece of pieces) {
      if (bytes >= keptBytes) await file.writeFile(piece);
      bytes += piece.length;
      onSize?.(bytes);
      if (bytes - syncedBytes < UNSYNCED_BYTES_MAX) continue;
      await file.datasync();
      syncedBytes = bytes;
    }
  } finally {
    await file.close();
  }
}

/**
 * Downloads the missing end of a blob into its file, and returns only if the whole file has the blob's digest. If
 * `read` fails, the partial file is kept for the next call.
 */
export async function completeBlob(
  path: string,
  blob: Pick<Descriptor, 'digest' | 'size'>,
  read: (offset: number) => AsyncIterable<Uint8Array>,
  onSize: (bytes: number) => void,
): Promise<void> {
  const keptBytes = sizeOf(path);
  async function* whole(): AsyncGenerator<Uint8Array> {
    if (keptBytes > 0) yield* createReadStream(path) as AsyncIterable<Uint8Array>;
    if (keptBytes < blob.size) yield* read(keptBytes);
  }
  try {
    await writePaced(path, verified(whole(), blob.digest, blob.size), onSize, keptBytes);
  } catch (error) {
    if (!isFault(error, ERROR_CODE.invalidContainerImage)) throw error;
    await rm(path);
    if (keptBytes === 0) throw error;
    // A power cut may have damaged the earlier part.
    await completeBlob(path, blob, read, onSize);
  }
}
