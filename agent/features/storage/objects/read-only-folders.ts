/** Makes the read-only folders of a download writable for as long as it changes them. */
import { chmod, stat } from 'node:fs/promises';
import { bytesOf, ignoreUnsupported } from '#core/node/local-path.ts';

const OWNER_WRITES = 0o200;

export class ReadOnlyFolders {
  /** The original mode of each unlocked folder, by path. Undefined if the mode did not need to be changed. */
  readonly #modes = new Map<string, Promise<number | undefined>>();

  async unlock(path: string): Promise<void> {
    const unlocking = this.#modes.get(path) ?? makeWritable(path);
    this.#modes.set(path, unlocking);
    await unlocking;
  }

  async relock(): Promise<void> {
    for (const [path, unlocking] of this.#modes) {
      const mode = await unlocking.catch(() => undefined); // reported by `unlock`
      // A mirror may have deleted the folder.
      if (mode !== undefined && (await stat(bytesOf(path)).catch(() => undefined))?.isDirectory() === true)
        await chmod(bytesOf(path), mode).catch(ignoreUnsupported);
    }
    this.#modes.clear();
  }
}

async function makeWritable(path: string): Promise<number | undefined> {
  const { mode } = await stat(bytesOf(path));
  if ((mode & OWNER_WRITES) !== 0) return undefined;
  await chmod(bytesOf(path), mode | OWNER_WRITES).catch(ignoreUnsupported);
  return mode;
}
