import { readFileSync } from 'node:fs';

/**
 * The text of shell files beside `module`, joined in order. Call it only at the top of a `shell/scripts.ts`, with
 * `import.meta.url`: the build replaces such a module with the values that it exports.
 */
export function shellScript(module: string, ...files: readonly string[]): string {
  return files.map((file) => readFileSync(new URL(file, module), 'utf8')).join('');
}
