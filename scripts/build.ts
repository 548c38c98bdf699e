/**
 * `npm run build`: builds the executables of both programs for both architectures, with checksums, a bill of materials
 * and licence notices. `--only agent-x64[,…]` builds only some, `--packages` adds their Debian packages, `--laptop`
 * adds both programs for macOS and Windows, and `--out DIR` sets the output folder.
 */
import { basename, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { writeSums } from '#scripts/executable/checksums.ts';
import { buildLaptop } from '#scripts/executable/laptop.ts';
import { type UnitName, buildRelease, unitNames } from '#scripts/executable/release.ts';
import { packageVersion } from '#scripts/executable/bundle.ts';
import { writeMaterials } from '#scripts/executable/materials.ts';
import type { Made } from '#scripts/executable/stamp.ts';
import { buildPackages, type PackagesOptions } from '#scripts/packages/packages.ts';

const usage = `usage: npm run build -- [--only UNIT[,UNIT…]] [--release] [--packages] [--laptop] [--client] [--out DIR] [--quiet]\nunits: ${unitNames.join(', ')}`;

function isUnit(name: string): name is UnitName {
  return unitNames.some((unit) => unit === name);
}

async function main(words: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...words],
    options: {
      only: { type: 'string' },
      release: { type: 'boolean', default: false },
      packages: { type: 'boolean', default: false },
      laptop: { type: 'boolean', default: false },
      client: { type: 'boolean', default: false },
      out: { type: 'string', default: 'dist' },
      'agent-entry': { type: 'string', default: 'agent/main.ts' },
      'provision-entry': { type: 'string', default: 'provisioner/main.ts' },
      quiet: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) {
    process.stdout.write(`${usage}\n`);
    return 0;
  }
  const asked = values.only?.split(',') ?? [...unitNames];
  const unknown = asked.filter((name) => !isUnit(name));
  if (unknown.length > 0) {
    process.stderr.write(`build: there is no unit ${unknown.join(', ')}; nothing was built\n${usage}\n`);
    return 64;
  }
  const root = resolve(import.meta.dirname, '..');
  const output = resolve(root, values.out);
  const progress = (line: string): void => {
    if (!values.quiet) process.stderr.write(`build: ${line}\n`);
  };
  if (values.client) {
    const { packClient } = await import('#scripts/packages/npm-client.ts');
    progress(await packClient(root, output));
    return 0;
  }
  const startedAt = performance.now();
  const options = {
    root,
    output,
    agentEntry: values['agent-entry'],
    provisionEntry: values['provision-entry'],
    progress,
  };
  const made = await buildRelease({ ...options, units: asked.filter(isUnit), release: values.release });
  const laptop = values.laptop ? await buildLaptop(options) : [];
  if (values.only === undefined || values.packages) await writeMaterials(options);
  const packages = values.packages ? await packagesOf(made, options) : [];
  const all = [...made, ...laptop, ...packages];
  await writeSums(output, all);
  for (const file of all) {
    const size = `${(file.bytes / 1e6).toFixed(1)} MB`.padStart(9);
    progress(
      `${size}  ${file.sha256.slice(0, 12)}  ${file.path.slice(root.length + 1)}${file.fresh ? '' : '  (unchanged)'}`,
    );
  }
  progress(`done in ${((performance.now() - startedAt) / 1000).toFixed(1)} s`);
  return 0;
}

async function packagesOf(
  made: readonly Made[],
  options: Pick<PackagesOptions, 'root' | 'output' | 'progress'>,
): Promise<readonly Made[]> {
  const executables = made.map(({ path }) => basename(path));
  return await buildPackages({ ...options, version: await packageVersion(options.root), executables });
}

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  process.stderr.write(`build: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
}
