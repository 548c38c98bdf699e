/** npm runs this for `npm pack` and for an installation from git. The package holds the executables for this machine's processor, and the API client. */
import { copyFile, mkdir, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { writeNotices } from '#scripts/executable/materials.ts';
import { buildRelease } from '#scripts/executable/release.ts';
import { writeClient } from '#scripts/packages/npm-client.ts';

const root = resolve(import.meta.dirname, '..');
const output = join(root, 'dist');
const folder = join(output, 'npm');
const sources = { root, agentEntry: 'agent/main.ts', provisionEntry: 'provisioner/main.ts' };
const architecture = process.arch === 'arm64' ? 'arm64' : 'x64';

await buildRelease({
  ...sources,
  output,
  release: false,
  units: [`provision-${architecture}`],
  progress: (line) => void process.stderr.write(`build: ${line}\n`),
});
await rm(folder, { recursive: true, force: true });
await mkdir(folder);
for (const name of ['robonet', 'provision'])
  await copyFile(join(output, `${name}-linux-${architecture}`), join(folder, name));
await writeClient(root, folder);
await writeNotices({ ...sources, output: folder });
