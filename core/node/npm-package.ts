/** On macOS and Windows, the programs are scripts in the npm package that run on the user's own Node. */
import { realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { buildIdentity } from './build-identity.ts';

/**
 * Returns the folder of the npm package, which holds both programs and the agent executables. Returns undefined in a
 * single executable, and when run from source.
 */
export function packageFolder(): string | undefined {
  const isScript = !buildIdentity.packaged && buildIdentity.build !== 'development';
  return isScript ? dirname(realpathSync(process.argv[1] ?? '.')) : undefined;
}

/**
 * Returns the command line that starts a program. From the npm package, `robonet` and `provision` are run as Node
 * scripts, because on Windows only a shell can start npm's commands by name.
 */
export function commandFor(program: string): readonly [string, ...string[]] {
  const folder = ['robonet', 'provision'].includes(program) ? packageFolder() : undefined;
  return folder === undefined ? [program] : [process.execPath, join(folder, program)];
}
