/** The FAT partition of a card, either mounted as a folder or inside a disk image. */
import { mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { textFileOf } from '#core/node/read-text-file.ts';
import { fatOf, partitionsOf } from '../partitions.ts';
import { useTool } from '../tools.ts';

export interface BootPartition {
  /** The lower-case names of the partition's top-level entries at the time it was opened. */
  readonly names: readonly string[];
  /** Returns a file's text, or an empty string if the file does not exist. */
  read(name: string): Promise<string>;
  /** Returns a file's bytes, or no bytes if the file does not exist. */
  readBytes(name: string): Promise<Uint8Array>;
  write(files: ReadonlyMap<string, string | Readable>): Promise<void>;
}

/**
 * Opens a boot partition that is mounted at `folder`. It uses no external program, so it works on every operating
 * system.
 */
export async function mountedPartition(folder: string): Promise<BootPartition> {
  const fail = (error: unknown): never => {
    throw new Fault(
      ERROR_CODE.systemImageUnusable,
      `the card at ${folder} cannot be used: ${error instanceof Error ? error.message : String(error)}`,
      {
        next: 'Check that it is mounted, writable by you, not locked, and has 40 MB free. Then run the command again.',
        cause: error,
      },
    );
  };
  const names = (await readdir(folder).catch(fail)).map((name) => name.toLowerCase());
  const staged = (name: string): string => join(folder, `${name}.robonet-new`);
  return {
    ...readerOf(names, (name) => readFile(join(folder, name)).catch(fail)),
    // Nothing is replaced until everything is on the card, so a full card keeps the user's files.
    write: async (files) => {
      try {
        for (const [name, content] of files) await writeFile(staged(name), content, { flush: true });
        for (const name of files.keys()) await rename(staged(name), join(folder, name));
      } catch (error) {
        await Promise.allSettled([...files.keys()].map((name) => rm(staged(name), { force: true })));
        fail(error);
      }
    },
  };
}

export async function imagePartition(disk: string): Promise<BootPartition> {
  const fat = fatOf(disk, (await partitionsOf(disk)).fatAt);
  const names = (await useTool(['mdir', '-b', '-i', fat, '::/'])).toLowerCase().replaceAll('::/', '').split('\n');
  return {
    ...readerOf(names, (name) =>
      withTemporaryFile(name, async (copy) => {
        await useTool(['mcopy', '-i', fat, `::/${name}`, copy]);
        return readFile(copy);
      }),
    ),
    write: async (files) => {
      for (const [name, content] of files)
        await withTemporaryFile(name, async (copy) => {
          await writeFile(copy, content, { mode: 0o600 });
          await useTool(['mcopy', '-o', '-i', fat, copy, '::/']);
        });
    },
  };
}

function readerOf(names: readonly string[], load: BootPartition['readBytes']): Omit<BootPartition, 'write'> {
  const readBytes = async (name: string): Promise<Uint8Array> => (names.includes(name) ? load(name) : new Uint8Array());
  const read = async (name: string): Promise<string> => {
    const file = textFileOf(await readBytes(name));
    if (file.kind === 'problem')
      throw new Fault(ERROR_CODE.systemImageUnusable, `${name} cannot be read: ${file.why}`, {
        next: 'Correct that file on the card, or write the card again with Raspberry Pi Imager.',
      });
    return file.text;
  };
  return { names, readBytes, read };
}

async function withTemporaryFile<T>(name: string, use: (path: string) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'robonet-card-'));
  try {
    return await use(join(folder, name));
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
