/**
 * `node --random-seed=1 scripts/executable/compile.ts FOLDER`: compiles every piece of a program in FOLDER as
 * scripts/executable/start.ts will, and writes the code cache beside it as `NAME.compiled`. V8 accepts a cache only
 * from the same Node on the same processor, and ignores it otherwise. The seed makes the output reproducible.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { compileFunction } from 'node:vm';

/** The parameters of a CommonJS module function. They must match those in scripts/executable/start.ts. */
const parameters = ['exports', 'require', 'module', '__filename', '__dirname'];
const [folder = '.'] = process.argv.slice(2);
for (const name of readdirSync(folder).sort()) {
  const text = readFileSync(join(folder, name), 'utf8');
  const { cachedData } = compileFunction(text, parameters, { filename: `./${name}`, produceCachedData: true }) as {
    cachedData?: Buffer;
  };
  if (cachedData === undefined) throw new Error(`${name} could not be compiled ahead`);
  writeFileSync(join(folder, `${name}.compiled`), cachedData);
}
