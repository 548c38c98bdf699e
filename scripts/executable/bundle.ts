/**
 * Bundles a TypeScript program to CommonJS, as one file or as pieces that are loaded on demand. The output depends only
 * on the sources and the lockfile, not on time, path or commit, so equal sources give equal executables in any folder.
 */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { build, type BuildOptions } from 'esbuild';
import { embedPage, PAGE_MODULE, PAGE_PACKAGES } from '#scripts/executable/embed-page.ts';
import { embedShellScripts } from '#scripts/executable/embed-shell-scripts.ts';
import { EAGER_MARK } from '#scripts/executable/piece-archive.ts';
import { pieceCode } from '#scripts/executable/piece-code.ts';

/** A bundled program. */
export interface Bundle {
  readonly text: string;
  /**
   * The build ID, a hash of the bundled text. The `version` command prints it, and reports identify the executable by
   * it.
   */
  readonly build: string;
  readonly version: string;
  /** The bundled package folders under node_modules, for the licence notices and the bill of materials. */
  readonly packages: readonly string[];
}

// The build ID is a hash of the text that contains it, so this placeholder of the same length is bundled first.
const standIn = 'build-id-xxx';

/** Matches the path by which one piece of the bundle imports another. */
const mention = /"\.\/((?:main|[A-Z0-9]{8})\.js)"/g;

/** When it splits code, esbuild gives a CommonJS package only a default export. Node also gives it the named ones. */
const NAMED_EXPORTS = 'module.exports={...module.exports.default,default:module.exports.default};';

/**
 * The files whose functions are all compiled ahead: those that short commands run. Doing so for the whole program would
 * add 23 MB to the executable, and keep the bytecode of unused functions in the agent's memory.
 */
const COMMAND_CODE =
  /^(core\/node\/command-line|agent\/cli|agent\/api\/client)|-command\.ts$|\/compose\/|node_modules\/(commander|yaml|zod)\//;

const settings = {
  bundle: true,
  write: false,
  metafile: true,
  platform: 'node',
  target: 'node26',
  minify: true,
  legalComments: 'none',
  logLevel: 'warning',
  // Only code that runs from source reads import.meta.
  logOverride: { 'empty-import-meta': 'silent' },
  // Optional native parts of ssh2; its pure JavaScript path is used instead.
  external: ['cpu-features', '*.node'],
  plugins: [embedPage, embedShellScripts],
} as const satisfies BuildOptions;

/** Bundle the program whose main file is `entry` (relative to `root`, or absolute). */
export async function bundle(root: string, entry: string): Promise<Bundle> {
  const version = await packageVersion(root);
  const result = await build({
    ...settings,
    absWorkingDir: root,
    entryPoints: [entry],
    format: 'cjs',
    define: identity(version, standIn),
  });
  const file = result.outputFiles[0];
  if (file === undefined) throw new Error(`esbuild gave no output for ${entry}`);
  const build12 = createHash('sha256').update(file.contents).digest('hex').slice(0, standIn.length);
  return {
    text: file.text.replaceAll(standIn, build12),
    build: build12,
    version,
    packages: packagesOf(
      Object.keys(result.metafile.inputs).flatMap((input) => (PAGE_MODULE.test(input) ? PAGE_PACKAGES : input)),
    ),
  };
}

/**
 * Bundles the program in pieces, and returns their texts by file name, `main.js` first. The bundler splits the code
 * at each `await import(…)`, and a piece is loaded on first use (linker.ts).
 */
export async function pieces(
  root: string,
  entry: string,
  { version, build: id }: Bundle,
): Promise<ReadonlyMap<string, string>> {
  const outdir = join(root, 'pieces');
  const result = await build({
    ...settings,
    absWorkingDir: root,
    entryPoints: { main: entry },
    format: 'esm',
    splitting: true,
    outdir,
    chunkNames: '[hash]',
    define: identity(version, id),
  });
  const { inputs, outputs } = result.metafile;
  const commonJsPieces = Object.entries(outputs)
    .filter(([, { entryPoint }]) => entryPoint !== undefined && inputs[entryPoint]?.format === 'cjs')
    .map(([path]) => basename(path));
  const eagerPieces = Object.entries(outputs)
    .filter(([, output]) => Object.keys(output.inputs).some((input) => COMMAND_CODE.test(input)))
    .map(([path]) => basename(path));
  const modules = new Map(result.outputFiles.map(({ path, text }) => [basename(path), text]));
  const names = shortNames(modules);
  const texts = await Promise.all(
    [...names].map(async ([name, short]): Promise<[string, string]> => {
      // Rename before minifying, because the minifier chooses identifiers by the frequency of characters in the text.
      const text = modules.get(name) ?? '';
      const module = text.replace(mention, (_, mentioned: string) => `"./${names.get(mentioned) ?? ''}"`);
      const code = (eagerPieces.includes(name) ? EAGER_MARK : '') + (await pieceCode(module));
      return [short, commonJsPieces.includes(name) ? code + NAMED_EXPORTS : code];
    }),
  );
  return new Map(texts);
}

/**
 * Returns new names for the pieces, `1.js`, `2.js`, … in the order in which they are imported. The bundler's own names
 * depend on where the packages are on this machine.
 */
function shortNames(modules: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  const names = new Map([['main.js', 'main.js']]);
  // The loop also visits the names that it adds to the map.
  for (const name of names.keys()) {
    for (const [, mentioned = ''] of (modules.get(name) ?? '').matchAll(mention))
      if (!names.has(mentioned)) names.set(mentioned, `${names.size}.js`);
  }
  return names;
}

function identity(version: string, id: string): Record<string, string> {
  // `npm run release` sets it, also for the builds that `npm pack` starts.
  const publisher = process.env['ROBONET_PUBLISHER'] ?? null;
  return {
    ROBONET_VERSION: JSON.stringify(version),
    ROBONET_BUILD: JSON.stringify(id),
    ROBONET_PUBLISHER: JSON.stringify(publisher),
  };
}

/** The package folders that a list of bundled files came from, sorted. */
export function packagesOf(inputs: readonly string[]): readonly string[] {
  const folders = inputs
    .map((input) => /^(.*node_modules\/(?:@[^/]+\/)?[^/]+)\//.exec(input)?.[1])
    .filter((folder) => folder !== undefined);
  return [...new Set(folders)].sort();
}

/** The version in package.json. */
export async function packageVersion(root: string): Promise<string> {
  const manifest: unknown = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'));
  if (
    typeof manifest === 'object' &&
    manifest !== null &&
    'version' in manifest &&
    typeof manifest.version === 'string'
  )
    return manifest.version;
  throw new Error('package.json has no version');
}
