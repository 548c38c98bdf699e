/** The commands of the npm package for any system: both programs as scripts, and the agents that `provision` installs. */
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { bundle } from '#scripts/executable/bundle.ts';

export const ENTRIES = { robonet: 'agent/main.ts', provision: 'provisioner/main.ts' } as const;

/** Writes both programs as Node scripts to `folder`, and copies the agents there from the folder `built`. */
export async function writePrograms(root: string, built: string, folder: string): Promise<void> {
  const launcher = await readFile(join(import.meta.dirname, 'npm-launcher.mjs'));
  for (const [name, entry] of Object.entries(ENTRIES)) {
    await writeFile(join(folder, name), launcher, { mode: 0o755 });
    await writeFile(join(folder, `${name}.cjs`), (await bundle(root, entry)).text);
  }
  for (const name of ['agents.json', 'robonet-linux-x64.gz', 'robonet-linux-arm64.gz'])
    await copyFile(join(built, name), join(folder, name));
}
