/** Finds the files of a Compose project and resolves them as `docker compose config` does. Reads only through `Host`. */
import { basename, dirname, join, resolve as resolvePath } from 'node:path/posix';
import { fromWindows, isFromWindows } from '#core/node/portable-path.ts';
import { withBalenaDefaults } from './balena-project.ts';
import { child, entriesOf, type Field, FieldError, type Findings, type Json, textOf, toJson } from './field.ts';
import { FILE_NAMES } from './file-names.ts';
import { substitute } from './interpolation.ts';
import { resolve } from './resolve.ts';
import { type Context, type Host, loadFiles, parseFile, startOf, withVariables } from './sources.ts';

/** A top-level key of the Compose file that `app export --with-data` writes. Its volumes are not those of the app. */
export const EXPORT_MARK = 'x-robonet-export';
const OVERRIDE_NAMES = [
  'compose.override.yml',
  'compose.override.yaml',
  'docker-compose.override.yml',
  'docker-compose.override.yaml',
];

export interface ProjectOptions {
  readonly workingDirectory: string;
  /**
   * The Compose files, of which later files override earlier ones. A folder stands for its Compose file and override
   * file. An empty list means the working directory.
   */
  readonly files: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly name?: string | undefined;
  readonly profiles?: readonly string[];
  /** Enables only these services and their dependencies. By default, all services that the profiles enable. */
  readonly services?: readonly string[];
  readonly envFiles?: readonly string[];
}

export interface Project {
  readonly model: Field;
  readonly directory: string;
  readonly lookup: Context['lookup'];
  /** `.env` and every `env_file` that was read. */
  readonly environmentFiles: ReadonlySet<string>;
  readonly composeFiles: readonly string[];
  /** Those of `composeFiles` that no other includes or extends, in the order in which they are merged. */
  readonly rootFiles: readonly string[];
  /** The names of all services in the files, also of those that are not enabled. */
  readonly declaredServices: readonly string[];
  /** The names of the variables that were passed to `lookup`. */
  readonly variables: ReadonlySet<string>;
}

/** Loads and resolves a Compose project. Returns undefined if `findings` has errors afterwards. */
export function loadProject(host: Host, options: ProjectOptions, findings: Findings): Project | undefined {
  const project = findings.attempt(() => load(host, options, findings));
  return findings.errors.length === 0 ? project : undefined;
}

function load(
  host: Host,
  { workingDirectory, files, environment, name: chosen, profiles = [], services = [], envFiles = [] }: ProjectOptions,
  findings: Findings,
): Project {
  const absolute = (path: string): string => resolvePath(workingDirectory, path);
  const isFolder = (path: string): boolean => host.kindOf(path).endsWith('folder');
  const given = files.length === 0 ? [workingDirectory] : files.map(absolute);
  const [first = workingDirectory] = given;
  const folder = isFolder(first) ? first : dirname(first);
  const variables = new Map(Object.entries({ PWD: workingDirectory, ...environment }));
  const asked = new Set<string>();
  const shell: Context = {
    host,
    findings,
    environmentFiles: new Set(),
    readings: [],
    environmentReadings: { characters: 0 },
    lookup: (variable) => {
      asked.add(variable);
      return variables.get(variable);
    },
  };
  const base = withVariables(shell, folder, envFiles.map(absolute));
  const paths = given.flatMap((path) => (isFolder(path) ? discover(base, path) : [path]));
  const directory = dirname(paths[0] ?? first);
  const unused = OVERRIDE_NAMES.map((each) => join(directory, each)).find((path) => host.kindOf(path) === 'file');
  if (unused !== undefined && paths.length === 1)
    findings.warn(
      'unnamedOverride',
      startOf(unused),
      'this override is not applied, because a file was named; name both, or their folder',
    );

  const roots = paths.map((path) => parseFile(base, path));
  const mark = child(roots[0], EXPORT_MARK);
  if (mark !== undefined)
    throw new FieldError(
      mark.at,
      'this project was exported for Docker; to deploy it on a mesh, use the files in its folder `project`',
    );
  const declared = roots.map((root) => child(root, 'name')).findLast((field) => field !== undefined);
  const typed =
    chosen ||
    base.lookup('COMPOSE_PROJECT_NAME') ||
    (declared && substitute(textOf(declared), base.lookup, declared.at, findings));
  const name = normalName(typed ?? '') || normalName(basename(directory));
  if (name === '')
    throw new FieldError(startOf(paths[0] ?? first), 'the folder gives the app no name; add `name:` to the file');
  const context: Context = {
    ...base,
    lookup: (variable) => (variable === 'COMPOSE_PROJECT_NAME' ? name : base.lookup(variable)),
  };
  const merged = loadFiles(context, roots, directory);
  const enabled =
    profiles.length > 0
      ? profiles
      : (context.lookup('COMPOSE_PROFILES') ?? '').split(',').map((profile) => profile.trim());
  // References to what could not be read would only add misleading errors.
  const model = findings.errors.length > 0 ? merged : resolve(context, merged, { name, profiles: enabled, services });
  return {
    model: withBalenaDefaults(host, model),
    directory,
    lookup: context.lookup,
    environmentFiles: context.environmentFiles,
    composeFiles: context.readings.map(({ file }) => file),
    rootFiles: paths,
    declaredServices: entriesOf(child(merged, 'services')).map(([service]) => service),
    variables: asked,
  };
}

function discover({ host, lookup }: Context, folder: string): readonly string[] {
  const listed = lookup('COMPOSE_FILE');
  if (listed) {
    const paths = listed.split(lookup('COMPOSE_PATH_SEPARATOR') ?? (isFromWindows(folder) ? ';' : ':'));
    return paths.map((path) => resolvePath(folder, isFromWindows(folder) ? fromWindows(path) : path));
  }
  const find = (names: readonly string[]): string | undefined =>
    names.map((name) => join(folder, name)).find((path) => host.kindOf(path) === 'file');
  const file = find(FILE_NAMES);
  const override = find(OVERRIDE_NAMES);
  if (file === undefined)
    throw new FieldError(startOf(folder), 'this folder has no compose.yaml or docker-compose.yml; name the file');
  return override === undefined ? [file] : [file, override];
}

function normalName(typed: string): string {
  return typed
    .toLowerCase()
    .replace(/[^a-z0-9_-]/g, '')
    .replace(/^[_-]+/, '');
}

/** Returns the model as a Compose document, with each dollar sign escaped as `$$`. */
export function documentOf({ model }: Project): Readonly<Record<string, Json>> {
  return JSON.parse(JSON.stringify(toJson(model)).replaceAll('$', () => '$$')) as Record<string, Json>;
}
