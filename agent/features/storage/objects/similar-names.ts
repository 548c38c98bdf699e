/** Names that are different in the store and the same on exFAT, FAT, NTFS, APFS or an SMB share. */
import { join } from 'node:path';
import { Fault } from '#core/errors/fault.ts';
import { namesIn, statIfExists } from '#core/node/local-path.ts';
import { KeyedLock } from '#agent/platform/control/concurrency.ts';
import { errors } from './public/errors.ts';

/**
 * Normalizes a name as such a file system does: it ignores case, Unicode composition, and dots and spaces at the end of
 * a component.
 */
const folded = (name: string): string =>
  name
    .normalize('NFD')
    .toUpperCase()
    .toLowerCase()
    .replaceAll(/[. ]+(?=\/|$)/g, '');

export class SimilarNames {
  readonly #groups: ReadonlyMap<string, readonly string[]>;
  readonly #lock = new KeyedLock();

  constructor(names: readonly string[]) {
    this.#groups = Map.groupBy(names, folded);
  }

  /** Runs `write` after those of similar names, and throws instead if the path leads to a file that is spelt differently. */
  guard<Value>(name: string, root: string, parts: readonly string[], write: () => Promise<Value>): Promise<Value> {
    const other = this.#groups.get(folded(name))?.find((each) => each !== name);
    if (other === undefined) return write();
    return this.#lock.run(folded(name), async () => {
      if ((await statIfExists(join(root, ...parts))) === undefined || (await isListed(root, parts))) return write();
      throw new Fault(
        errors.localFileUnusable,
        `this disk cannot tell its name from "${other}"; download it by itself, under another name`,
      );
    });
  }
}

async function isListed(folder: string, [first, ...rest]: readonly string[]): Promise<boolean> {
  return first === undefined || ((await namesIn(folder)).includes(first) && isListed(join(folder, first), rest));
}
