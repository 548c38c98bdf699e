/** Replaces the module that bundles the web page at run time with the finished files. */
import { pathToFileURL } from 'node:url';
import type { Plugin } from 'esbuild';
import type * as PageModule from '#agent/features/interfaces/ui/page-files.ts';

export const PAGE_MODULE = /agent[\\/]features[\\/]interfaces[\\/]ui[\\/]page-files\.ts$/;

/** The page's libraries, for the licence notices. The outer bundle sees the page only as text. */
export const PAGE_PACKAGES = ['node_modules/preact/', 'node_modules/uplot/'];

export const embedPage: Plugin = {
  name: 'embed-page',
  setup(build) {
    build.onLoad({ filter: PAGE_MODULE }, async ({ path }) => {
      const { pageFiles } = (await import(pathToFileURL(path).href)) as typeof PageModule;
      return { contents: `export const pageFiles = async () => (${JSON.stringify(await pageFiles())});`, loader: 'js' };
    });
  },
};
