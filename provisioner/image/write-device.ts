/**
 * Writes a disk image to a card and verifies it. The first piece, which makes the card bootable, is zeroed first and written last, so a card removed halfway
 * does not boot.
 */
import { type FileHandle, open } from 'node:fs/promises';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { useTool } from './tools.ts';

const PIECE_BYTES = 4 * 1024 ** 2;

export interface WriteOptions {
  readonly disk: string;
  readonly device: string;
  readonly progress: (what: 'writing' | 'checking', done: number, all: number) => void;
  readonly signal: AbortSignal;
}

export async function writeDevice({ disk, device, progress, signal }: WriteOptions): Promise<void> {
  const source = await open(disk);
  let written = 0;
  try {
    const { size } = await source.stat();
    // Open exclusively, so that the kernel refuses a device that was mounted since the check.
    const target = await opened(device);
    try {
      const [first = 0, ...rest] = Array.from(
        { length: Math.ceil(size / PIECE_BYTES) },
        (_, index) => index * PIECE_BYTES,
      );
      await target.write(Buffer.alloc(Math.min(PIECE_BYTES, size)), 0, undefined, first);
      await target.sync();
      for (const at of [...rest, first]) {
        // Sync now, or the page cache could reorder the writes.
        if (at === first) await target.sync();
        if (signal.aborted)
          throw new Fault(ERROR_CODE.provisionInterrupted, `writing ${device} was interrupted; the card will not boot`);
        const piece = await pieceOf(source, at, size);
        await target.write(piece, 0, piece.length, at);
        written += piece.length;
        progress('writing', written, size);
      }
      await target.sync();
    } finally {
      await target.close();
    }
    // Flush the cache, so that the comparison reads from the card.
    await useTool(['blockdev', '--flushbufs', device]);
    await compare(source, device, size, progress);
  } catch (error) {
    if (
      !(error instanceof Error) ||
      !('code' in error) ||
      !['EIO', 'ENXIO', 'ENODEV', 'ENOSPC', 'ENOMEDIUM', 'EREMOTEIO'].includes(String(error.code))
    )
      throw error;
    throw new Fault(
      ERROR_CODE.cardDisappeared,
      `${device} disappeared after ${formatBytes(written)}: ${error.message}`,
      {
        cause: error,
      },
    );
  } finally {
    await source.close();
  }
}

async function opened(device: string): Promise<FileHandle> {
  const { O_EXCL, O_RDWR } = (await import('node:fs')).constants;
  try {
    return await open(device, O_RDWR | O_EXCL);
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : undefined;
    if (code === 'EACCES' || code === 'EPERM')
      throw new Fault(ERROR_CODE.diskWriteRefused, `this user may not write to ${device}`, {
        cause: error,
        next: 'Run the same command with sudo.',
      });
    if (code === 'EBUSY')
      throw new Fault(ERROR_CODE.diskWriteRefused, `${device} is in use`, {
        cause: error,
        next: 'Close the programs that use it, and unmount its partitions with umount.',
      });
    throw error;
  }
}

async function compare(
  source: FileHandle,
  device: string,
  size: number,
  progress: WriteOptions['progress'],
): Promise<void> {
  const target = await open(device);
  try {
    for (let at = 0; at < size; at += PIECE_BYTES) {
      const wanted = await pieceOf(source, at, size);
      const found = await pieceOf(target, at, size);
      if (!wanted.equals(found))
        throw new Fault(
          ERROR_CODE.cardVerificationFailed,
          `${device} returned different data than was written, between ${formatBytes(at)} and ${formatBytes(at + wanted.length)}`,
        );
      progress('checking', at + wanted.length, size);
    }
  } finally {
    await target.close();
  }
}

async function pieceOf(file: FileHandle, at: number, size: number): Promise<Buffer> {
  const piece = Buffer.alloc(Math.min(PIECE_BYTES, size - at));
  let length = 0;
  while (length < piece.length) {
    const { bytesRead } = await file.read(piece, length, piece.length - length, at + length);
    if (bytesRead === 0) break;
    length += bytesRead;
  }
  return piece;
}
