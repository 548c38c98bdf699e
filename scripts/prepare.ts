/** npm runs this for `npm pack` and for an installation from git. The package holds the commands and the API client; one from Linux also has the executables for this processor. */
import { copyFile, mkdir, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { writeNotices } from '#scripts/executable/materials.ts';
import { buildRelease } from '#scripts/executable/release.ts';
import { writeClient } from '#scripts/packages/npm-client.ts';
import { ENTRIES, writePrograms } from '#scripts/packages/npm-programs.ts';

const root = resolve(import.meta.dirname, '..');
const output = join(root, 'dist');
const folder = join(output, 'npm');
const sources = { root, agentEntry: ENTRIES.robonet, provisionEntry: ENTRIES.provision };
const architecture = process.arch === 'arm64' ? 'arm64' : 'x64';
const isLinux = process.platform === 'linux';

await buildRelease({
  ...sources,
  output,
  release: false,
  units: isLinux ? [`provision-${architecture}`] : ['agent-x64', 'agent-arm64'],
  progress: (line) => void process.stderr.write(`build: ${line}\n`),
});
await rm(folder, { recursive: true, force: true });
await mkdir(folder);
await writePrograms(root, output, folder);
for (const name of isLinux ? Object.keys(ENTRIES) : [])
  await copyFile(join(output, `${name}-linux-${architecture}`), join(folder, `${name}-linux-${architecture}`));
await writeClient(root, folder);
await writeNotices({ ...sources, output: folder });
