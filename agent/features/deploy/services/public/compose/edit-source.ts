/** Changes files and variables of a source. Pure. */
import type { AppSource } from '#agent/features/deploy/services/public/source.ts';
import { SourceTree } from './source-tree.ts';

type Edits = Readonly<Record<string, string | null>>;

/** Matches one assignment of an environment file. A quoted value may span lines. */
const ASSIGNMENT =
  /^[^\S\n]*(?:export[^\S\n]+)?([\w.-]+)[^\S\n]*[=:][^\S\n]*(?:"(?:[^"\\]|\\[^])*"|'(?:[^'\\]|\\[^])*')?[^\n]*\n?/gm;

function assignment(name: string, value: string | null): string {
  if (value === null) return '';
  if (/^[\w./:@+-]*$/.test(value)) return `${name}=${value}\n`;
  return `${name}="${value.replace(/["\\$]/g, '\\$&').replaceAll('\r', '\\r')}"\n`;
}

/**
 * Applies edits to the text of an environment file. Replaces existing assignments in place, since later lines may refer
 * to them, and appends new variables.
 */
export function editDotenv(text: string, edits: Edits): string {
  const added = new Map(Object.entries(edits));
  const edited = text.replace(ASSIGNMENT, (line, name: string) => {
    added.delete(name);
    return Object.hasOwn(edits, name) ? assignment(name, edits[name] ?? null) : line;
  });
  const separator = edited === '' || edited.endsWith('\n') ? '' : '\n';
  return edited + separator + [...added].map(([name, value]) => assignment(name, value)).join('');
}

/**
 * Returns the source with these files and variables changed. Null removes an entry. Variables go into the last
 * environment file, so that an export has them.
 */
export function editSource(source: AppSource, fileEdits: Edits = {}, variableEdits: Edits = {}): AppSource {
  const tree = new SourceTree(source);
  const files = new Map(Object.entries(source.files).map(([path, file]) => [tree.relative(path), file]));
  const write = (path: string, text: string): void => {
    const old = files.get(path);
    files.set(path, typeof old === 'object' ? { mode: old.mode, content: Buffer.from(text).toString('base64') } : text);
  };
  for (const [path, text] of Object.entries(fileEdits)) {
    if (text === null) files.delete(tree.relative(path));
    else write(tree.relative(path), text);
  }
  if (Object.keys(variableEdits).length > 0) {
    const path = tree.relative(source.envFiles?.at(-1) ?? '.env');
    const old = new SourceTree({ ...source, files: Object.fromEntries(files) }).read(path);
    write(path, editDotenv(old.kind === 'text' ? old.text : '', variableEdits));
  }
  const variables = Object.entries(source.variables ?? {}).filter(([name]) => !Object.hasOwn(variableEdits, name));
  return { ...source, files: Object.fromEntries(files), variables: Object.fromEntries(variables) };
}
