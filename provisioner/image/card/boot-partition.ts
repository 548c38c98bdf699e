/** The FAT partition of a card, either mounted as a folder or inside a disk image. */
import { mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { Fault } from '#core/errors/fault.ts';
import { decodeText } from '#core/node/text-encoding.ts';
import { fatOf, partitionsOf } from '../partitions.ts';
import { useTool } from '../tools.ts';

export interface BootPartition {
  /** The lower-case names of the partition's top-level entries at the time it was opened. */
  readonly names: readonly string[];
  /** Returns a file's text, or an empty string if the file does not exist. */
  read(name: string): Promise<string>;
  write(files: ReadonlyMap<string, string | Readable>): Promise<void>;
}

/**
 * Opens a boot partition that is mounted at `folder`. It uses no external program, so it works on every operating
 * system.
 */
export async function mountedPartition(folder: string): Promise<BootPartition> {
  const fail = (error: unknown): never => {
    throw new Fault(
      'RN-PROV-073',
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
    names,
    read: async (name) => (names.includes(name) ? decodeText(await readFile(join(folder, name)).catch(fail)) : ''),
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
    names,
    read: async (name) => (names.includes(name) ? await useTool(['mtype', '-i', fat, `::/${name}`]) : ''),
    write: async (files) => {
      const work = await mkdtemp(join(tmpdir(), 'robonet-card-'));
      try {
        for (const [name, content] of files) {
          await writeFile(join(work, name), content, { mode: 0o600 });
          await useTool(['mcopy', '-o', '-i', fat, join(work, name), '::/']);
        }
      } finally {
        await rm(work, { recursive: true, force: true });
      }
    },
  };
}
