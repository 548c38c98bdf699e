/**
 * Leaves out of a bundle what a library brings along and we do not use, where the library offers no smaller door. It must never change what is used:
 * a name that is left out is missing at build time or at the first call, not subtly different.
 */
import { readFile } from 'node:fs/promises';
import type { Plugin } from 'esbuild';

/** Of systeminformation only these functions are called; the rest, which runs other programs, is not even there. */
const systeminformationFunctions: Readonly<Record<string, string>> = {
  cpu: './cpu.js',
  system: './system.js',
  networkInterfaces: './network.js',
};

/** The plugin for the bundler. */
export const trim: Plugin = {
  name: 'trim',
  setup(build) {
    // zod re-exports its error texts in some fifty languages as one object; English is what it uses unless told otherwise.
    build.onLoad({ filter: /[\\/]zod[\\/]v4[\\/]locales[\\/]index\.js$/ }, () => ({
      contents: "export { default as en } from './en.js';\n",
      loader: 'js',
    }));
    // commander can run other programs as subcommands; ours has none, and loading what starts processes is a tenth of a short command's time.
    build.onLoad({ filter: /[\\/]commander[\\/]lib[\\/]command\.js$/ }, async ({ path }) => {
      const text = await readFile(path, 'utf8');
      const line = "import childProcess from 'node:child_process';\n";
      if (!text.includes(line)) throw new Error(`${path} no longer has the line ${line}`);
      return { contents: text.replace(line, 'const childProcess = undefined;\n'), loader: 'js' };
    });
    build.onLoad({ filter: /[\\/]systeminformation[\\/]lib[\\/]index\.js$/ }, () => ({
      contents: Object.entries(systeminformationFunctions)
        .map(([name, file]) => `exports.${name} = (...values) => require('${file}').${name}(...values);\n`)
        .join(''),
      loader: 'js',
    }));
  },
};
