/**
 * Removes unused parts of libraries from a bundle, where the library has no smaller entry point. It must never change
 * the parts that are used: a removed name fails at build time or at the first call, instead of behaving differently.
 */
import { readFile } from 'node:fs/promises';
import type { Plugin } from 'esbuild';

/** The esbuild plugin that removes the unused parts of zod and commander. */
export const trim: Plugin = {
  name: 'trim',
  setup(build) {
    // zod exports its error texts in some fifty languages as one object, but uses English by default.
    build.onLoad({ filter: /[\\/]zod[\\/]v4[\\/]locales[\\/]index\.js$/ }, () => ({
      contents: "export { default as en } from './en.js';\n",
      loader: 'js',
    }));
    // commander can run other programs as subcommands. That is not used here, and loading child_process takes a tenth
    // of a short command's time.
    build.onLoad({ filter: /[\\/]commander[\\/]lib[\\/]command\.js$/ }, async ({ path }) => {
      const text = await readFile(path, 'utf8');
      const line = "import childProcess from 'node:child_process';\n";
      if (!text.includes(line)) throw new Error(`${path} no longer has the line ${line}`);
      return { contents: text.replace(line, 'const childProcess = undefined;\n'), loader: 'js' };
    });
  },
};
