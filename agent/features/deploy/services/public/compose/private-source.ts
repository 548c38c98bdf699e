/** Makes the passwords in a source's Compose files and mounted files as private as those in `.env`. Pure. */
import { join } from 'node:path/posix';
import type { AppSource } from '#agent/features/deploy/services/public/source.ts';
import { entriesOf, type Field, itemsOf, textOf } from '#agent/lib/compose/field.ts';
import { extractPasswords } from '#agent/lib/compose/inline-passwords.ts';
import type { Project } from '#agent/lib/compose/project.ts';
import { SECRET_BYTES_MAX } from '#agent/lib/secrets/limits.ts';
import { hasPassword } from '#agent/lib/secrets/passwords.ts';
import { editSource } from './edit-source.ts';
import { privateText } from './read-source.ts';
import { isWithin, SourceTree } from './source-tree.ts';
import type { App } from './translation/app.ts';
import { pendingDigest } from './translation/mounts.ts';

/** Matches the configuration files in a mounted folder. Code and translations mention passwords without having any. */
const CONFIGURATION =
  /(?:\.(?:ya?ml|toml|ini|conf|cfg|cnf|env|properties|pem|key)|(?:config|settings|secrets|credentials)[^/]*\.(?:json|xml)|htpasswd)$/i;
const NO_CONFIGURATION = /(?:^|\/)(?:node_modules|vendor|locales?|i18n|lang|translations)\//;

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

/**
 * Finds the copied files that should be private: single files with a password, and in a mounted folder environment
 * files and configuration files with a password.
 * Leaves out those that are writable, are not plain text, or do not fit beside the other private values.
 */
export function filesWithPasswords(tree: SourceTree, project: Project, app: App): readonly string[] {
  const mounts = Object.values(app.spec.containers).flatMap((container) => container.mounts ?? []);
  const writable = app.uploads
    .filter((_, index) =>
      mounts.some(
        (mount) =>
          (mount.type === 'files' && mount.source === pendingDigest(index) && mount.readOnly !== true) ||
          (mount.type === 'volume' && mount.files === pendingDigest(index)),
      ),
    )
    .map(({ path }) => path);
  const paths = app.uploads.flatMap(({ path }) => {
    const file = tree.read(path);
    if (file.kind === 'text') return hasPassword(file.text) ? [path] : [];
    const configurations = tree
      .bundle(path)
      .filter((each) => CONFIGURATION.test(each.path) && !NO_CONFIGURATION.test(each.path))
      .map((each) => join(path, each.path))
      .filter((each) => !project.composeFiles.includes(each) && hasPassword(tree.plainTextAt(each)?.text ?? ''));
    return [...[...project.environmentFiles].filter((each) => isWithin(path, each)), ...configurations];
  });
  const files = [...new Set(paths)]
    .filter((path) => !writable.includes(path) && tree.privateFileAt(path) === undefined)
    .map((path) => {
      const shown = tree.relative(path);
      const text = tree.plainTextAt(path)?.text;
      return { shown, bytes: text === undefined ? Infinity : Buffer.byteLength(JSON.stringify({ [shown]: text })) };
    });
  let bytesLeft = SECRET_BYTES_MAX - Buffer.byteLength(privateText(app));
  const fitting: string[] = [];
  for (const { shown, bytes } of files.sort((a, b) => a.bytes - b.bytes)) {
    bytesLeft -= bytes;
    if (bytesLeft >= 0) fitting.push(shown);
  }
  return fitting;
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
