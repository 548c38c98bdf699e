/** Checks that a built system has the device tree and Wi-Fi firmware of every board that its recipe claims. */
import { lstatSync, readlinkSync } from 'node:fs';
import { join, posix } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Recipe } from './recipes.ts';

const LINKS_MAX = 8;

/**
 * Throws if a board's device tree or Wi-Fi firmware is missing. `root` and `fat` are the folders of the unpacked root
 * and boot file systems.
 */
export function checkBoards(
  { id, boards }: Pick<Recipe, 'id' | 'boards'>,
  { root, fat }: { readonly root: string; readonly fat: string },
): void {
  const problems = boards.flatMap(({ name, deviceTree, wifiFirmware }) => {
    const missing = wifiFirmware.filter(
      (file) => !['', '.xz', '.zst'].some((ending) => hasFile(root, `/usr/lib/firmware/${file}${ending}`)),
    );
    if (!hasFile(fat, `/${deviceTree}`)) missing.unshift(deviceTree);
    return missing.length === 0 ? [] : [`${name} lacks ${missing.join(', ')}`];
  });
  if (problems.length > 0)
    throw new Fault(
      ERROR_CODE.invalidImageRecipe,
      `the image ${id} does not support all of its boards: ${problems.join('; ')}`,
      {
        next: 'Add the package with these files to the recipe, or remove the board from it.',
      },
    );
}

/**
 * Whether the unpacked system at `root` has a non-empty file at `path`. Firmware files are often symlinks, and an
 * absolute link is resolved inside the image.
 */
function hasFile(root: string, path: string, links: number = 0): boolean {
  const stats = lstatSync(join(root, path), { throwIfNoEntry: false });
  if (stats === undefined || links > LINKS_MAX) return false;
  return stats.isSymbolicLink()
    ? hasFile(root, posix.resolve(posix.dirname(path), readlinkSync(join(root, path))), links + 1)
    : stats.isFile() && stats.size > 0;
}
