/** On macOS and Windows, the programs are scripts in the npm package that run on the user's own Node. */
import { realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { buildIdentity } from './build-identity.ts';

/** Holds both programs and the agents. Undefined in an executable, and when run from source. */
export function packageFolder(): string | undefined {
  const isScript = !buildIdentity.packaged && buildIdentity.build !== 'development';
  return isScript ? dirname(realpathSync(process.argv[1] ?? '.')) : undefined;
}

/** On Windows, only a shell could start npm's commands by name. */
export function commandFor(program: string): readonly [string, ...string[]] {
  const folder = ['robonet', 'provision'].includes(program) ? packageFolder() : undefined;
  return folder === undefined ? [program] : [process.execPath, join(folder, program)];
}
