/** Plugin folders for tests. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** A plugin with one skill of its own name. `code` is the body of that skill, or a whole script if it starts with `#!`. */
export function pluginFiles(name: string, code: string, manifest: object = {}): Record<string, string> {
  const main = code.startsWith('#!') ? 'main' : 'main.ts';
  return {
    'plugin.yaml': JSON.stringify({ name, version: '1.0.0', main, skills: { [name]: '' }, ...manifest }),
    [main]: main === 'main' ? code : `export default { skills: { async '${name}'(context: any) {\n${code}\n} } };\n`,
  };
}

export function writePlugin(parent: string, name: string, code: string, manifest: object = {}): string {
  const folder = join(parent, name);
  mkdirSync(folder, { recursive: true });
  for (const [file, text] of Object.entries(pluginFiles(name, code, manifest))) writeFileSync(join(folder, file), text);
  return folder;
}
