/** The kinds of `npm run test:images`, and what the result of each of its files depends on. */
import { globSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { imageCache } from '#provisioner/image/base.ts';
import type { Checkout } from './checkout.ts';
import { executablesIn, type Suite } from './suites.ts';

/**
 * The kinds of test that `npm run test:images --only` can select. A test belongs to a kind if its name contains `kind
 * NAME`. The last two are stages of `stages.ts`.
 */
export const KINDS = [
  'arm64',
  'bios',
  'uefi',
  'phone',
  'release',
  'netboot',
  'stick',
  'undo',
  'undo-boot',
  'arm-undo',
  'pi-boot',
  'pi-join',
  'pc-boot',
  'container',
  'debian',
  'apps',
  'features',
  'hotplug',
  'pi-os',
  'pi-os-radio',
  'debian-12',
  'npm',
] as const;
export type Kind = (typeof KINDS)[number];

export const STAGE_KINDS = ['debian-12', 'npm'] as const;

/** For each image recipe, the kinds that boot its image. */
export const KINDS_BY_RECIPE: Readonly<Record<string, readonly Kind[]>> = {
  'raspberry-pi': ['arm64', 'arm-undo', 'undo-boot', 'pi-boot', 'pi-join'],
  'mini-pc': ['arm64', 'bios', 'uefi', 'phone', 'netboot', 'stick', 'undo', 'undo-boot', 'pc-boot'],
};

const root = resolve(import.meta.dirname, '../..');
/**
 * Matches the test files that start no agent. They depend on the code that builds an image, and not on the executables.
 */
const BOOT_PATH_FILE = /-boot\.test\.ts$/;

/** The slowest test files. They start first, so that no processor idles at the end of the run. */
const LONGEST_FILES = [
  'system-update-secure-boot',
  'system-update-bios',
  'stick',
  'netboot',
  'features',
  'apps',
  'system-update-pi-os',
  'boot',
  'release',
].map((name) => `test/images/${name}.test.ts`);

export interface ImageTest {
  readonly file: string;
  /** The chosen kinds for which this file has tests. */
  readonly kinds: readonly Kind[];
  readonly suite: Suite;
}

/** The test files that have a test of a chosen kind, the longest first. */
export function imageTestsOf(checkout: Checkout, chosen: readonly Kind[]): ImageTest[] {
  const files = checkout.paths.filter((path) => path.startsWith('test/images/') && path.endsWith('.test.ts'));
  const ordered = new Set([...LONGEST_FILES.filter((file) => files.includes(file)), ...files.toSorted()]);
  return [...ordered].flatMap((file) => {
    const all = kindsIn(file, checkout.codeOf(file));
    const kinds = all.filter((kind) => chosen.includes(kind));
    return kinds.length === 0 ? [] : [{ file, kinds, suite: suiteOf(file, kinds, kinds.length === all.length) }];
  });
}

/**
 * Returns the kinds for which a file has tests, and throws if there are none. A file whose test names contain `kind %s`
 * lists its kinds as strings.
 */
function kindsIn(file: string, code: string): Kind[] {
  const isParametrised = code.includes('kind %s');
  const kinds = KINDS.filter(
    (kind) => new RegExp(`kind ${kind}(?![\\w-])`).test(code) || (isParametrised && code.includes(`'${kind}'`)),
  );
  if (kinds.length === 0) throw new Error(`${file} would never run: name a test "kind NAME", with a name from KINDS`);
  return kinds;
}

function suiteOf(file: string, kinds: readonly Kind[], isWholeFile: boolean): Suite {
  const isBootPath = BOOT_PATH_FILE.test(file);
  const recipes = Object.keys(KINDS_BY_RECIPE).filter((id) =>
    kinds.some((kind) => KINDS_BY_RECIPE[id]?.includes(kind)),
  );
  return {
    projects: ['images'],
    needsLan: true,
    ...(isWholeFile ? {} : { testNames: kinds.map((kind) => `kind ${kind}(?![\\w-])`).join('|') }),
    sources: ['test/lan/lab/outer-namespace.ts', ...(isBootPath ? ['provisioner/commands/image.ts'] : [])],
    inputs: () => ({ ...(isBootPath ? {} : executablesIn(root)), packages: recipes.map(packageVersionsOf).join('\n') }),
  };
}

/** The packages of the Debian systems that have been built for a recipe. */
function packageVersionsOf(recipe: string): string {
  const lists = globSync(`${imageCache()}/${recipe}-*/packages.txt`).toSorted();
  return lists.map((path) => readFileSync(path, 'utf8')).join('\n');
}
