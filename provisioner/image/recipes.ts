/**
 * Reads the recipes in `images/`, which list each system image's packages, files and boards. The executable embeds them
 * as one document. From source they are read from the folder, so that an edit applies at once.
 */
import { lstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import * as z from 'zod';
import { embeddedAsset } from '#core/node/embedded-asset.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { check } from '#core/node/validation.ts';

/**
 * One file or symlink of a recipe. Files are text only: the agent is the only binary file that roboNet adds to an
 * image.
 */
const entrySchema = z.union([
  z.strictObject({ text: z.string(), executable: z.boolean() }),
  z.strictObject({ link: z.string() }),
]);
export type RecipeFile = z.infer<typeof entrySchema>;

/** All files below `images/` by their path there, sorted. */
export type RecipeTree = ReadonlyMap<string, RecipeFile>;

const packagesSchema = z.record(z.string(), z.array(z.string().regex(/^[a-z0-9][a-z0-9.+-]+$/)));
const recipeSchema = z.strictObject({
  name: z.string().regex(/^[a-z0-9-]+$/),
  summary: z.string(),
  architecture: z.enum(['arm64', 'amd64']),
  /** Code name of the Debian release. */
  debian: z.string().regex(/^[a-z]+$/),
  /** Whether to enable backports, which a file of the recipe can then prefer. */
  backports: z.boolean(),
  /** The timestamp of every file in the image. */
  date: z.iso.date(),
  packages: packagesSchema,
  /** The drivers that a board needs beyond Debian's initramfs to report a failed boot, in load order. */
  drivers: z.record(z.string(), z.array(z.string().regex(/^[\w-]+$/))).default({}),
  boot: z.enum(['raspberry-pi', 'grub']),
  /** The boards that the image claims. The build fails if one of their files is missing. */
  boards: z
    .array(z.strictObject({ name: z.string(), deviceTree: z.string(), wifiFirmware: z.array(z.string()) }))
    .default([]),
  /** Boards as Raspberry Pi Imager calls them. */
  devices: z.array(z.string()),
});

/** One image that can be built. */
export interface Recipe extends Omit<z.infer<typeof recipeSchema>, 'packages' | 'drivers'> {
  /** The name of the recipe's folder, which users give to `provision image`. */
  readonly id: string;
  readonly packages: readonly string[];
  readonly drivers: readonly string[];
  /** Files written before the packages are installed, which affect how the packages configure themselves. */
  readonly base: RecipeTree;
  /** Files added to the root file system after the packages are installed. */
  readonly files: RecipeTree;
  /** Files added to the initramfs, which runs before the system. */
  readonly start: RecipeTree;
  /** Files added to the boot partition. */
  readonly card: RecipeTree;
}

/** The name under which the recipes are embedded in the executable. */
export const RECIPES_ASSET = 'images.json';

/** Returns all recipes: those in `folder`, or the built-in ones if it is null. */
export function findRecipes(folder: string | null): readonly Recipe[] {
  const embedded = folder === null ? embeddedAsset(RECIPES_ASSET) : undefined;
  const tree =
    embedded === undefined
      ? readRecipeTree(folder ?? resolve(process.argv[1] ?? '.', '../../images'))
      : parseRecipeTree(embedded);
  const shared = checkedIn(tree, 'common/packages.json', packagesSchema);
  const ids = [...tree.keys()].flatMap((path) => /^([^/]+)\/recipe\.json$/.exec(path)?.[1] ?? []);
  if (ids.length === 0)
    throw new Fault(
      ERROR_CODE.invalidImageRecipe,
      `no recipes found${folder === null ? '' : ` (${folder}/NAME/recipe.json)`}`,
    );
  return ids.map((id) => {
    const { packages, drivers, ...recipe } = checkedIn(tree, `${id}/recipe.json`, recipeSchema);
    const below = (part: string): RecipeTree =>
      new Map(
        [...subtree(tree, `common/${part}/`), ...subtree(tree, `${id}/${part}/`)].sort(([a], [b]) => (a < b ? -1 : 1)),
      );
    return {
      ...recipe,
      id,
      packages: [...Object.values(shared), ...Object.values(packages)].flat(),
      base: below('base'),
      files: below('files'),
      start: below('start'),
      card: below('card'),
      drivers: Object.values(drivers).flat(),
    };
  });
}

function checkedIn<Schema extends z.ZodType>(tree: RecipeTree, path: string, schema: Schema): z.output<Schema> {
  const checked = check(schema, jsonIn(tree, path), 'recipe');
  if (checked.kind === 'invalid') throw new Fault(ERROR_CODE.invalidImageRecipe, `${path}: ${checked.problem}`);
  return checked.value;
}

/** Seconds since 1970 of a recipe's date. */
export function secondsOf(date: string): number {
  return Date.parse(`${date}T00:00:00Z`) / 1_000;
}

/** Every file below a folder. */
export function readRecipeTree(folder: string): RecipeTree {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort();
  return new Map(
    paths.flatMap((path): readonly [string, RecipeFile][] => {
      const full = join(folder, path);
      const facts = lstatSync(full);
      if (facts.isSymbolicLink()) return [[path, { link: readlinkSync(full) }]];
      return facts.isFile()
        ? [[path, { text: readFileSync(full, 'utf8'), executable: (facts.mode & 0o100) !== 0 }]]
        : [];
    }),
  );
}

function parseRecipeTree(bytes: Uint8Array): RecipeTree {
  return new Map(
    Object.entries(z.record(z.string(), entrySchema).parse(JSON.parse(Buffer.from(bytes).toString('utf8')))),
  );
}

function subtree(tree: RecipeTree, prefix: string): RecipeTree {
  return new Map(
    [...tree].flatMap(([path, entry]) => (path.startsWith(prefix) ? [[path.slice(prefix.length), entry]] : [])),
  );
}

function jsonIn(tree: RecipeTree, path: string): unknown {
  const entry = tree.get(path);
  if (entry === undefined || !('text' in entry))
    throw new Fault(ERROR_CODE.invalidImageRecipe, `the recipes lack ${path}`);
  return JSON.parse(entry.text);
}
