/** Converts an ES module that the bundler has split off into the body of a function for linker.ts. */
import { transform } from 'esbuild';

const settings = { format: 'cjs', platform: 'node', target: 'node26' } as const;

/**
 * The forms in which esbuild writes imports and exports as CommonJS, with their replacements. A form that no longer
 * matches stays valid CommonJS, which only loads its imports at once.
 */
const REPLACEMENTS: readonly (readonly [RegExp, string])[] = [
  // The minifier removes a pure call whose result is unused, and so an import that names nothing.
  [/^var (import_\w+) = require\(("(?:\.\/|node:)[^"]+")\);$/gm, 'var $1 = /* @__PURE__ */ __linker.defer($2);'],
  [/\b__toESM\((require\("\.\/\w+\.js"\))\)/g, '$1'],
  [
    /^var stdin_exports = \{\};\n__export\(stdin_exports, (\{\n[^]*?\n\})\);\nmodule\.exports = __toCommonJS\(stdin_exports\);$/m,
    '__linker.define(exports, $1);',
  ],
];

export async function pieceCode(module: string): Promise<string> {
  const { code } = await transform(module, { ...settings, supported: { 'dynamic-import': false } });
  const linked = REPLACEMENTS.reduce((text, [form, replacement]) => text.replace(form, replacement), code);
  return (await transform(linked, { ...settings, minify: true, treeShaking: true })).code;
}
