/**
 * Translates an edit by someone who may not read the app's private files. The checks follow where a value can go, and do not search for
 * its text, which the parser may split or convert. Pure.
 */
import type { AppSource } from '#agent/features/deploy/services/public/source.ts';
import type { FileProblem, Position } from '#core/node/user-files/problem.ts';
import { entriesOf, type Field, Findings, itemsOf, textOf } from '#agent/lib/compose/field.ts';
import { readText, startOf } from '#agent/lib/compose/sources.ts';
import { parseFields } from '#agent/lib/compose/yaml-fields.ts';
import type { Reading } from './read-source.ts';
import { isWithin, SourceTree } from './source-tree.ts';

export interface RestrictedEdit {
  /** The source before the edit. */
  readonly base: AppSource;
  readonly privateFiles: readonly string[];
  readonly editedFiles: readonly string[];
  readonly editedVariables: readonly string[];
}

interface Scalar {
  readonly path: readonly (string | number)[];
  readonly text: string;
  readonly at: Position;
}

const WITHHELD = 'this line has a problem that only an admin may see, because it involves a private value';

export function readRestricted(edit: RestrictedEdit, source: AppSource, read: (source: AppSource) => Reading): Reading {
  const findings = new Findings();
  const refused = { findings, project: undefined, app: undefined };
  const tree = new SourceTree(source);
  const before = read(edit.base);
  const composeFiles = before.project?.composeFiles ?? [];
  const scalars = composeFiles.flatMap((file) => findings.attempt(() => scalarsIn(tree, file)) ?? []);

  for (const file of edit.editedFiles.map((path) => tree.absolute(path)))
    if (!composeFiles.includes(file)) findings.error(startOf(file), 'only an admin may change this file');
  checkReferences(edit, composeFiles, scalars, findings);
  if (findings.errors.length > 0) return refused;

  const after = read(source);
  const substituted = scalars.filter((scalar) => variablesOf(scalar).length > 0);
  const shownText = ({ file = '', line, text }: FileProblem): string => {
    const hasVariable = substituted.some(({ at }) => at.file === file && at.line === line);
    return composeFiles.includes(file) && !hasVariable ? text : WITHHELD;
  };
  for (const error of after.findings.errors) findings.error(error, shownText(error));
  for (const warning of after.findings.warnings) findings.warn(warning.kind, warning, shownText(warning));

  for (const file of edit.privateFiles.map((path) => tree.absolute(path))) {
    const allowed = usesOf(before, file);
    if (usesOf(after, file).some((use) => !allowed.includes(use)))
      findings.error(startOf(file), 'this file is private, so only an admin may use it in another way');
  }
  return findings.errors.length > 0 ? refused : { ...after, findings };
}

/** Refuses each new reference to a variable or a file whose content would become part of the definition. */
function checkReferences(
  { base, editedVariables }: RestrictedEdit,
  composeFiles: readonly string[],
  scalars: readonly Scalar[],
  findings: Findings,
): void {
  const baseTree = new SourceTree(base);
  const existing = new Set(composeFiles.flatMap((file) => scalarsIn(baseTree, file)).map(identityOf));
  for (const scalar of scalars) {
    const variables = variablesOf(scalar);
    const isNew = !existing.has(identityOf(scalar));
    const isChanged = isNew || variables.some((name) => editedVariables.includes(name));
    if (isChanged && importsFile(scalar))
      findings.error(scalar.at, 'this could show a private file, so only an admin may change it');
    else if (isNew && variables.length > 0 && !isEnvironmentValue(scalar))
      findings.error(
        scalar.at,
        'a variable here could show a private value; use it under `environment`, write the value itself, or ask an admin',
      );
  }
}

function scalarsIn(tree: SourceTree, file: string): readonly Scalar[] {
  return scalarsOf(parseFields(readText(tree, file, startOf(file)), file), []);
}

function scalarsOf(field: Field, path: Scalar['path']): readonly Scalar[] {
  if (typeof field.value !== 'object') return [{ path, text: textOf(field), at: field.at }];
  return [...entriesOf(field), ...itemsOf(field).entries()].flatMap(([key, inner]) => scalarsOf(inner, [...path, key]));
}

/**
 * Returns a key that identifies a value by its file, path and text. List indexes are ignored, so an item keeps its
 * identity when it moves within its list.
 */
function identityOf({ at, path, text }: Scalar): string {
  return JSON.stringify([at.file, path.map((key) => (typeof key === 'number' ? 0 : key)), text]);
}

function variablesOf({ text }: Scalar): readonly string[] {
  return [...text.matchAll(/\$(?:\$|\{?([a-z_]\w*))/gi)].flatMap(([, name]) => name ?? []);
}

function importsFile({ path: [section, , key] }: Scalar): boolean {
  return section === 'include' || (section === 'services' && (key === 'extends' || key === 'label_file'));
}

/**
 * Whether the scalar is the value of a variable under `environment`. A list item counts only if it has a literal name,
 * because the name in `NAME=value` is public.
 */
function isEnvironmentValue({ path, text }: Scalar): boolean {
  const [section, , key, entry] = path;
  if (section !== 'services' || key !== 'environment' || path.length !== 4) return false;
  return typeof entry === 'string' || /^[\w.-]+=/.test(text);
}

/**
 * Returns the ways in which a project uses a file that reveal all or part of it, such as the names in an environment
 * file.
 */
function usesOf({ project, app }: Reading, file: string): readonly string[] {
  const uses: string[] = [];
  if (project?.composeFiles.includes(file) === true) uses.push('compose');
  if (project?.environmentFiles.has(file) === true) uses.push('environment');
  if (app?.uploads.some(({ path }) => isWithin(path, file)) === true) uses.push('mount');
  for (const [volume, { path }] of app?.seeds ?? []) if (isWithin(path, file)) uses.push(`volume ${volume}`);
  return uses;
}
