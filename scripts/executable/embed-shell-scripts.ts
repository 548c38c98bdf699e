/** Replaces each `shell/scripts.ts`, which reads the shell files beside it, with the values that it exports. */
import { pathToFileURL } from 'node:url';
import type { Plugin } from 'esbuild';

export const embedShellScripts: Plugin = {
  name: 'embed-shell-scripts',
  setup(build) {
    build.onLoad({ filter: /[\\/]shell[\\/]scripts\.ts$/ }, async ({ path }) => {
      const scripts = (await import(pathToFileURL(path).href)) as Readonly<Record<string, unknown>>;
      const lines = Object.entries(scripts).map(([name, text]) => `export const ${name} = ${JSON.stringify(text)};`);
      return { contents: lines.join('\n'), loader: 'js' };
    });
  },
};
