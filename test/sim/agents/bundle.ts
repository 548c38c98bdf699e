/** The simulator runs as one file: an `import()` that read the disk would end at a time that no seed decides. */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import type { SourceChange } from '../broken-source.ts';

const ROOT = resolve(import.meta.dirname, '../../..');
const SCENARIOS = join(import.meta.dirname, 'scenarios/*.ts');

/** The client of an operator's connection must use the same simulated cipher as the node that answers it. */
const SIMULATED_CLIENT_CIPHER: SourceChange = {
  file: 'mesh/driver/operator/login.ts',
  from: "import { createNodeCrypto } from '#core/node/crypto.ts';",
  to: "import { quickCrypto as createNodeCrypto } from '#test/sim/agents/quick-crypto.ts';",
};

const WATCHED_PROBLEMS: SourceChange = {
  file: 'agent/features/cluster/status/health/verdict.ts',
  from: 'export function locateProblems(',
  to: `import { watched } from '#test/sim/agents/problem-watch.ts';
export const locateProblems = watched(locate);
function locate(`,
};

function entryText(scenarioFiles: readonly string[]): string {
  const groups = scenarioFiles.map(
    (path) => `'${basename(path, '.ts')}': (await import(${JSON.stringify(path)})).scenarios`,
  );
  return `import { installOperatingSystem } from './os/install.ts';
installOperatingSystem();
(await import('./worker.ts')).serveJobs({ ${groups.join(', ')} });`;
}

function changedSource(path: string, changes: readonly SourceChange[]): string {
  let text = readFileSync(path, 'utf8');
  for (const { file, from, to } of changes.filter((change) => join(ROOT, change.file) === path)) {
    if (text.split(from).length !== 2) throw new Error(`${file} does not have this exactly once: ${from}`);
    text = text.replace(from, () => to);
  }
  return text;
}

/** The mesh's failure detectors, elections and leases must not count skipped time. `mesh-clock.ts` is the clock of a node. */
function withMeshTime(path: string, text: string): string {
  const isDriver = ['mesh/driver/', 'mesh/transport/'].some((folder) => path.startsWith(join(ROOT, folder)));
  // The agent creates its own clock with this file too.
  if (!isDriver || path === join(ROOT, 'mesh/driver/clock.ts')) return text;
  const source = JSON.stringify(join(import.meta.dirname, 'os/time.ts'));
  const shadows = `import { withoutSkips } from ${source}; const { performance, setInterval, setTimeout } = withoutSkips;`;
  return shadows + text.replace("import { performance } from 'node:perf_hooks';", '');
}

export async function bundleSimulator(
  outfile: string,
  changes: readonly SourceChange[],
  scenarioFiles: readonly string[] = globSync(SCENARIOS).toSorted(),
): Promise<void> {
  const moved = changes.find(({ file }) => !existsSync(join(ROOT, file)));
  if (moved !== undefined) throw new Error(`${moved.file} cannot be changed, because it does not exist`);
  const load = ({ path }: { readonly path: string }): { contents: string; loader: 'ts' } => ({
    loader: 'ts',
    contents: withMeshTime(path, changedSource(path, [SIMULATED_CLIENT_CIPHER, WATCHED_PROBLEMS, ...changes]))
      .replaceAll('import.meta.main', 'false')
      .replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path).href))
      .replaceAll('import.meta.dirname', JSON.stringify(dirname(path))),
  });
  await build({
    stdin: { contents: entryText(scenarioFiles), resolveDir: import.meta.dirname, loader: 'ts' },
    outfile,
    bundle: true,
    format: 'esm',
    platform: 'node',
    logLevel: 'silent',
    external: ['cpu-features', '*.node'],
    alias: { 'node:sqlite': join(import.meta.dirname, 'os/sqlite.ts') },
    banner: { js: "const require = process.getBuiltinModule('module').createRequire(import.meta.url);" },
    plugins: [{ name: 'sources', setup: ({ onLoad }) => onLoad({ filter: /\.ts$/ }, load) }],
  });
}
