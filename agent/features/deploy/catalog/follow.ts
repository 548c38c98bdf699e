/**
 * Applies a catalogue's changes to an installed app's Compose file, by a three-way merge in which the owner's edits
 * win.
 */
import { isDeepStrictEqual } from 'node:util';
import { deflateSync, inflateSync } from 'node:zlib';
import { parseDocument, stringify } from 'yaml';
import { LINEAR_TIME } from '#core/node/user-files/yaml-source.ts';
import * as z from 'zod';
import type { CatalogUpdate } from '#agent/features/deploy/services/public/catalog-update.ts';
import type { Entry } from './casaos.ts';
import { CATALOG_LIMITS as LIMITS } from './limits.ts';
import { PASSWORD_NAME } from './passwords.ts';
import { type Choices, Template } from './template.ts';

const SECTION = 'x-catalog';
const COMMENT = '# Updates follow this app of the catalogue. `base` tells your edits from its changes.';
const section = z.object({ app: z.string(), base: z.base64().optional() });
/**
 * The base of the three-way merge: the Compose model that the catalogue last provided. Every node can read it, so it
 * contains no chosen password.
 */
const baseSchema = z.object({ timeZone: z.string(), values: z.record(z.string(), z.string()), model: z.unknown() });
type Base = z.infer<typeof baseSchema>;
type Path = readonly string[];

const pack = (base: Base): string => deflateSync(JSON.stringify(base)).toString('base64');
function unpack(text: string): Base {
  const json = inflateSync(Buffer.from(text, 'base64'), { maxOutputLength: 2 * LIMITS.fileBytesMax });
  return baseSchema.parse(JSON.parse(json.toString()));
}

const isMap = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const at = (root: unknown, path: Path): unknown =>
  path.reduce((value, key) => (isMap(value) ? value[key] : undefined), root);
const keysOf = (value: unknown): string[] => (isMap(value) ? Object.keys(value) : []);
const itemsOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const targetOf = (mount: unknown): unknown =>
  typeof mount === 'string' ? (mount.split(':')[1] ?? mount) : at(mount, ['target']);

/**
 * Returns the `x-catalog` section that ends a new app's Compose file. A setting that the user typed counts as an edit,
 * so the merge base leaves it out.
 */
export function originSection(app: string, entry: Entry, choices: Choices): string {
  const { layout } = new Template(entry, choices);
  const { generated } = new Template(entry, { ...choices, values: {}, earlierPasswords: undefined });
  const passwords = Object.entries(choices.values).filter(([name]) => name in generated);
  const { model } = new Template(entry, {
    ...choices,
    on: [],
    values: { ...layout, ...Object.fromEntries(passwords) },
  });
  const base = pack({ timeZone: choices.timeZone, values: layout, model });
  return `${COMMENT}\n${stringify({ [SECTION]: { app, base } })}`;
}

/** Returns the `CATALOGUE/APP` that a Compose file follows, or undefined if it follows no catalogue. */
export function originOf(compose: string): string | undefined {
  return section.shape.app.safeParse(parseDocument(compose, LINEAR_TIME).getIn([SECTION, 'app'])).data;
}

/**
 * Merges the catalogue's changes into a Compose file, and returns the update. Returns undefined if the file follows no
 * catalogue, or the catalogue's app has not changed.
 */
export async function followCatalog(
  compose: string,
  choices: Pick<Choices, 'name' | 'takenPorts'>,
  entryOf: (app: string) => Promise<Entry>,
): Promise<CatalogUpdate | undefined> {
  const document = parseDocument(compose, { ...LINEAR_TIME, merge: true, compat: 'yaml-1.1' });
  const own: unknown = document.toJS();
  if (at(own, [SECTION]) === undefined) return undefined;
  const origin = section.safeParse(at(own, [SECTION])).data;
  if (origin === undefined) throw new Error(`${SECTION} in its Compose file needs \`app: CATALOGUE/APP\``);
  const base = origin.base === undefined ? undefined : unpack(origin.base);
  const { timeZone = 'UTC', values = {} } = base ?? {};
  const template = new Template(await entryOf(origin.app), { ...choices, timeZone, values, on: [] });
  const model = withOwnPasswords(template, base?.model ?? own);
  const added = Object.entries(template.generated).filter(([name]) => !compose.includes(`\${${name}}`));
  const newPasswordsIn = (value: unknown): typeof added =>
    added.filter(([name]) => JSON.stringify([value]).includes(`\${${name}}`));
  const changed: Path[] = [];
  const kept: Path[] = [];

  const set = (path: Path, value: unknown): void => {
    if (value === undefined) document.deleteIn(path);
    else document.setIn(path, document.createNode(value));
    changed.push(path);
  };
  const merge = (path: Path): void => {
    const [top, container, field] = path;
    const before = at(base?.model ?? (field === 'image' ? own : model), path);
    const next = at(model, path);
    const mine = at(own, path);
    if (isMap(mine) && isMap(next)) {
      for (const key of new Set([...keysOf(next), ...keysOf(before)])) merge([...path, key]);
      return;
    }
    if (isDeepStrictEqual(before, next) || isDeepStrictEqual(mine, next)) return;
    // Volumes are only added, so that no container loses its data.
    if (top === 'volumes' && mine !== undefined) return;
    if (field === 'volumes') {
      const known = [...itemsOf(before), ...itemsOf(mine)].map(targetOf);
      const mounts = itemsOf(next).filter((mount) => !known.includes(targetOf(mount)));
      if (mounts.length > 0) set(path, [...itemsOf(mine), ...mounts]);
      return;
    }
    const isEdited = !isDeepStrictEqual(before, mine);
    if (isEdited && top === 'services' && field === undefined && next === undefined)
      throw new Error(`the catalogue has dropped the container ${container}, which you have edited`);
    const isPassword = typeof mine === 'string' && mine !== '' && PASSWORD_NAME.test(path.at(-1) ?? '');
    const replacesPassword = isPassword || (mine !== undefined && newPasswordsIn(next).length > 0);
    const needsKeptPorts = top === 'x-robonet' && kept.some((each) => each.at(-1) === 'ports');
    if (isEdited || replacesPassword || needsKeptPorts) kept.push(path);
    else set(path, next);
  };
  merge([]);
  if (changed.length + kept.length === 0) return undefined;

  document.setIn([SECTION, 'base'], pack({ timeZone, values: template.layout, model }));
  const images = changed.filter(([top, , field]) => top === 'services' && field === 'image');
  return {
    compose: document.toString({ lineWidth: 0 }),
    variables: Object.fromEntries(newPasswordsIn(document.toJS())),
    images: Object.fromEntries(images.map((path) => [path[1] ?? '', String(at(model, path))])),
    changesSettings: images.length < changed.length,
    kept: kept.map((path) => path.join('.')),
  };
}

/**
 * Returns the template's model with each generated password replaced by the installed value from the same place,
 * whatever its variable is called. The app's data depends on those passwords.
 */
function withOwnPasswords({ model, generated }: Template, installed: unknown): unknown {
  const inUse = new Map<unknown, string>();
  for (const container of keysOf(at(model, ['services']))) {
    const path = ['services', container, 'environment'];
    for (const name of keysOf(at(model, path))) {
      const mine = at(installed, [...path, name]);
      if (typeof mine === 'string') inUse.set(at(model, [...path, name]), mine);
    }
  }
  const replace = (match: string, name: string | undefined, offset: number, text: string): string => {
    if (name === undefined || !(name in generated)) return match;
    const plain = inUse.get(match) ?? match;
    const encoded = plain.replace(/\}$/, '_IN_URL}');
    return text[offset + match.length] === '@' && JSON.stringify(installed).includes(encoded) ? encoded : plain;
  };
  return JSON.parse(JSON.stringify(model), (_, value: unknown) =>
    typeof value === 'string' ? value.replace(/\$\$|\$\{(\w+)\}/g, replace) : value,
  );
}
