/** Moves the passwords out of a source's Compose files, so that they are as private as those in `.env`. Pure. */
import type { AppSource } from '#agent/features/deploy/services/public/source.ts';
import { entriesOf, type Field, itemsOf, textOf } from '#agent/lib/compose/field.ts';
import { extractPasswords } from '#agent/lib/compose/inline-passwords.ts';
import type { Project } from '#agent/lib/compose/project.ts';
import { editSource } from './edit-source.ts';
import { SourceTree } from './source-tree.ts';

/** Returns the source with a variable in place of each password, and their names. Undefined if it has none. */
export function withPrivatePasswords(
  source: AppSource,
  project: Project,
): { readonly source: AppSource; readonly names: readonly string[] } | undefined {
  const tree = new SourceTree(source);
  const texts = new Map(
    project.composeFiles.flatMap((path) => {
      const file = tree.read(path);
      return file.kind === 'text' ? [[path, file.text] as const] : [];
    }),
  );
  // `lookup` adds to the project's variables.
  const used = new Set(project.variables);
  const { files, variables } = extractPasswords(texts, (name) => used.has(name) || project.lookup(name) !== undefined);
  if (variables.size === 0) return undefined;
  return {
    source: {
      ...editSource(source, Object.fromEntries(files)),
      variables: { ...source.variables, ...Object.fromEntries(variables) },
    },
    names: [...variables.keys()],
  };
}

/** Whether two projects have the same values, whether or not they come from variables. */
export function haveSameValues(a: Project, b: Project): boolean {
  const valuesOf = (field: Field): unknown => [
    textOf(field),
    itemsOf(field).map(valuesOf),
    entriesOf(field).map(([key, entry]) => [key, valuesOf(entry)]),
  ];
  return JSON.stringify(valuesOf(a.model)) === JSON.stringify(valuesOf(b.model));
}
