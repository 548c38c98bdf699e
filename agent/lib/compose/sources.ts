/** Reads Compose files with their overrides, includes and extended services into one tree. */
import { dirname, join } from 'node:path/posix';
import type { BinaryFile, TextFile } from '#core/node/read-text-file.ts';
import type { Position } from '#core/node/user-files/problem.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { APP_LIMITS as LIMITS } from './limits.ts';
import { readDotenv } from './dotenv.ts';
import {
  child,
  entriesOf,
  type Field,
  FieldError,
  type Findings,
  isMapping,
  itemsOf,
  mapEntries,
  textOf,
  toJson,
  withEntries,
} from './field.ts';
import { interpolate, type Lookup } from './interpolation.ts';
import { merge, settle } from './merge.ts';
import { withDependencyDefaults, withProjectDefaults } from './project-defaults.ts';
import { composeFile } from './schema.ts';
import { parseFields } from './yaml-fields.ts';

export const RESOURCES = ['networks', 'volumes', 'secrets', 'configs'] as const;

/**
 * What a folder that is mounted by a relative path becomes, in place of the default. `host`: a host path. `volume`: a
 * volume, even if it is read-only. `live`: a volume that the folder will show. `shown`: a volume that has the folder's
 * files already. `file`: no folder, but a single file that gets its volume's contents back.
 */
export type FolderKind = 'host' | 'volume' | 'live' | 'shown' | 'file';

/** The file system of the computer that has the Compose files. All paths are absolute. */
export interface Host {
  readonly home: string;
  readonly read: (path: string) => TextFile;
  /** Reads a file that a container gets, so that nothing is decoded. */
  readonly readBytes: (path: string) => BinaryFile;
  readonly kindOf: (path: string) => 'missing' | 'file' | 'empty folder' | 'folder';
  /** Whether a file is too large to be copied with the source, or cannot be read. */
  readonly isPartial?: (path: string) => boolean;
  /** By absolute path. */
  readonly folderUses?: ReadonlyMap<string, { readonly kind: FolderKind }>;
  /** The absolute paths of the files whose read-only mounts must be private values. */
  readonly privateFiles?: ReadonlySet<string>;
  /** Returns one of those files, and undefined for any other path. */
  readonly privateFileAt?: (path: string) => { readonly text: string; readonly mode: number } | undefined;
}

export interface Context {
  readonly host: Host;
  readonly findings: Findings;
  readonly lookup: Lookup;
  /** Collects the paths of the environment files that are read. */
  readonly environmentFiles: Set<string>;
  /** Collects the path and length of each Compose file, every time that it is read. */
  readonly readings: { readonly file: string; readonly length: number }[];
  /** Counts the characters of the environment files, every time that one is read. */
  readonly environmentReadings: { characters: number };
}

export const startOf = (file: string): Position => ({ file, line: 1, column: 1 });

export function readText(host: Host, file: string, at: Position): string {
  const source = host.read(file);
  if (source.kind === 'problem') throw new FieldError(at, `cannot read ${file}: ${source.why}`);
  return source.text;
}

export function readBytes(host: Host, file: string, at: Position): Buffer {
  const source = host.readBytes(file);
  if (source.kind === 'problem') throw new FieldError(at, `cannot read ${file}: ${source.why}`);
  return source.bytes;
}

export function readEnvironmentText({ host, environmentReadings }: Context, file: string, at: Position): string {
  if (environmentReadings.characters > LIMITS.envFileBytesMax)
    throw new FieldError(
      at,
      `the services read more than ${formatBytes(LIMITS.envFileBytesMax)} of environment files; give each service only its own variables`,
    );
  const text = readText(host, file, at);
  environmentReadings.characters += text.length;
  return text;
}

/**
 * Returns a context that also has the variables of `files`, or else of the folder's `.env`. The context's own variables
 * take precedence.
 */
export function withVariables(context: Context, directory: string, files: readonly string[]): Context {
  const { host, findings, lookup } = context;
  const variables = new Map<string, Field>();
  const chosen = files.length > 0 ? files : [join(directory, '.env')].filter((file) => host.kindOf(file) === 'file');
  for (const file of chosen) {
    readDotenv(readEnvironmentText(context, file, startOf(file)), file, variables, lookup, findings);
    context.environmentFiles.add(file);
  }
  return {
    ...context,
    lookup: (name) => lookup(name) ?? (variables.has(name) ? textOf(variables.get(name)) : undefined),
  };
}

export function parseFile({ host, readings }: Context, file: string, at = startOf(file)): Field {
  const text = readText(host, file, at);
  readings.push({ file, length: text.length });
  // Files that include each other twice double the work at each level.
  const total = readings.reduce((sum, { length }) => sum + length, 0);
  if (readings.length > LIMITS.composeFilesMax || total > LIMITS.composeBytesMax)
    throw new FieldError(
      at,
      `include and extends read more than ${String(LIMITS.composeFilesMax)} files or ${formatBytes(LIMITS.composeBytesMax)}; remove repeated references`,
    );
  const root = parseFields(text, file);
  if (!isMapping(root.value)) throw new FieldError(root.at, 'expected a Compose file, which has a `services:` section');
  return root;
}

/**
 * Merges parsed Compose files into one tree, resolving `extends` and `include`. `chain` holds the files that include
 * these files.
 */
export function loadFiles(
  context: Context,
  files: readonly Field[],
  directory: string,
  chain: readonly string[] = [],
): Field {
  const trees = files.map((file) => {
    const root = include(context, decode(context, file, directory), chain);
    const services = child(root, 'services');
    const extended =
      services &&
      mapEntries(services, (service, name) => extend(context, root, service, [`${file.at.file ?? ''} ${name}`]));
    return withEntries(root, [['services', extended]]);
  });
  const merged = settle(trees.reduce((base, override) => merge(base, override, '')));
  const { host, findings, lookup } = context;
  return withProjectDefaults(merged, { directory, home: host.home, findings }, lookup);
}

function decode({ host, findings, lookup }: Context, file: Field, directory: string): Field {
  const services = child(file, 'services');
  if (services !== undefined && entriesOf(services).length > LIMITS.servicesMax)
    throw new FieldError(services.at, `a file has at most ${String(LIMITS.servicesMax)} services; split the app`);
  const root = interpolate(file, lookup, findings);
  const scope = { directory, home: host.home, findings };
  const known = composeFile(
    mapEntries(root, (entry, key) => (key.startsWith('x-') ? undefined : entry)),
    scope,
    'the file',
  );
  return withEntries(
    known,
    entriesOf(root).filter(([key]) => key.startsWith('x-')),
  );
}

function extend(context: Context, root: Field, service: Field, chain: readonly string[]): Field {
  const reference = child(service, 'extends');
  if (reference === undefined) return service;
  const name = textOf(child(reference, 'service'));
  const file = textOf(child(reference, 'file'));
  const source = file === '' ? root : decode(context, parseFile(context, file, reference.at), dirname(file));
  const base = child(source, 'services', name);
  const id = `${source.at.file ?? ''} ${name}`;
  if (base === undefined)
    throw new FieldError(reference.at, `extends: there is no service '${name}' in ${file || 'this file'}`);
  if (chain.includes(id))
    throw new FieldError(reference.at, `extends: ${name} extends itself; remove one of the references`);
  const inherited = settle(extend(context, source, base, [...chain, id]), 'services/service');
  const own = withEntries(service, [['extends', undefined]]);
  const merged = merge(file === '' ? inherited : withDependencyDefaults(inherited), own, 'services/service');
  return { ...merged, at: service.at, tag: service.tag };
}

function include(context: Context, root: Field, chain: readonly string[]): Field {
  let included: Field = { at: root.at, value: new Map() };
  for (const entry of itemsOf(child(root, 'include'))) {
    const paths = itemsOf(child(entry, 'path')).map(textOf);
    const visited = [...chain, root.at.file ?? ''];
    if (paths[0] === undefined) throw new FieldError(entry.at, 'include: expected the path of a Compose file');
    if (paths.some((file) => visited.includes(file)))
      throw new FieldError(entry.at, 'include: the file includes itself; remove this line');
    const directory = textOf(child(entry, 'project_directory')) || dirname(paths[0]);
    const inner = withVariables(context, directory, itemsOf(child(entry, 'env_file')).map(textOf));
    const files = paths.map((file) => parseFile(context, file, entry.at));
    const imported = mapEntries(loadFiles(inner, files, directory, visited), (section, key) => {
      if (key === 'x-robonet')
        context.findings.error(section.at, 'x-robonet applies to the whole app; move it to the including file');
      if (key !== 'services' && !RESOURCES.some((kind) => kind === key)) return undefined;
      return mapEntries(section, (each, name) => {
        const other = child(included, key, name);
        const isNew = other === undefined || JSON.stringify(toJson(other)) === JSON.stringify(toJson(each));
        // Of two included projects, the earlier one wins.
        return isNew ? each : merge(each, other, `${key}/${name}`);
      });
    });
    for (const [key, section] of entriesOf(imported))
      included = withEntries(included, [[key, withEntries(child(included, key) ?? section, entriesOf(section))]]);
  }
  return merge(included, withEntries(root, [['include', undefined]]), '');
}
