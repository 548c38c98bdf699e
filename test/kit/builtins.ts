/** Replaces functions of Node's own modules for one test file. Unlike `vi.mock`, this works in a shared process. Call these at the top level. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { afterAll, beforeAll } from 'vitest';

export function replaceBuiltins<Module extends object>(module: Module, replace: (real: Module) => object): void {
  const real = { ...module };
  const replacements = replace(real);
  const install = (source: object): void => {
    for (const name of Object.keys(replacements)) module[name] = source[name];
    syncBuiltinESMExports();
  };
  beforeAll(() => install(replacements));
  afterAll(() => install(real));
}

const PATHS = { btrfs: /bin\/btrfs$/, systemd: /^\/run\/systemd\/system$/ };

/** Keeps agents from using this part of the machine that runs the tests. */
export function hideFromAgents(part: keyof typeof PATHS): void {
  replaceBuiltins(fs, (real) => ({ existsSync: (path) => !PATHS[part].test(String(path)) && real.existsSync(path) }));
}
