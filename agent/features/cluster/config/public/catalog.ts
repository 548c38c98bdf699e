/** The settings that the agent and its features declare, and the checks of keys and values. */
import * as z from 'zod';
import { settingsSchema } from '#agent/platform/config/settings.ts';
import { isMap } from '#agent/platform/config/values.ts';
import type { Feature } from '#agent/platform/feature.ts';
import type { Advice } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { readSettings } from '#core/node/user-files/read-settings.ts';
import { foldKey, Shape } from '#core/node/user-files/shape.ts';
import { nearest } from '#core/terminal/suggest.ts';
import { printable } from '#core/terminal/table.ts';
import { errors } from './errors.ts';

/** The settings that the agent reads once at start, from config.yaml only. The mesh cannot change them. */
const LOCAL_ONLY: readonly string[] = ['hardware_binding', 'facts', 'clock_rate'];

export interface Setting {
  readonly name: string;
  readonly schema: z.ZodType;
  /** The schema of each entry if the setting is a map, and otherwise null. */
  readonly entrySchema: z.ZodType | null;
}

export function invalid(text: string, next?: Advice | string): Fault {
  return new Fault(errors.invalidSetting, printable(text), next === undefined ? {} : { next });
}

export async function loadCatalog(features: readonly Feature[]): Promise<readonly Setting[]> {
  const declared = await Promise.all(
    features.map(async ({ name, contract }) => settingsOf((await contract?.())?.contract.settings, `${name}.`)),
  );
  return [...settingsOf(settingsSchema, '').filter(({ name }) => !LOCAL_ONLY.includes(name)), ...declared.flat()];
}

function settingsOf(group: z.ZodObject | undefined, prefix: string): readonly Setting[] {
  return Object.entries<z.ZodType>(group?.shape ?? {}).map(([name, schema]) => {
    let inner: unknown = schema;
    while (inner instanceof z.ZodDefault || inner instanceof z.ZodOptional || inner instanceof z.ZodReadonly)
      inner = inner.unwrap();
    return {
      name: prefix + name,
      schema,
      entrySchema: inner instanceof z.ZodRecord ? (inner.valueType as z.ZodType) : null,
    };
  });
}

/**
 * Returns the setting that a typed key belongs to, with the key's proper spelling. Throws for an unknown key. Loads
 * only the contract that the key names.
 */
export async function findSetting(
  features: readonly Feature[],
  typed: string,
): Promise<Setting & { readonly key: string }> {
  const parts = typed.split('.');
  for (const setting of await loadCatalog(features.filter(({ name }) => name === parts[0]))) {
    const depth = setting.name.split('.').length;
    if (
      foldKey(parts.slice(0, depth).join('.')) === foldKey(setting.name) &&
      (setting.entrySchema !== null || parts.length === depth)
    )
      return { ...setting, key: [setting.name, ...parts.slice(depth)].join('.') };
  }
  if (LOCAL_ONLY.includes(typed))
    throw invalid(`${typed} is read only when the agent starts`, 'Set it in /etc/robonet/config.yaml on the node.');
  const keys = new Map(
    (await loadCatalog(features)).map(({ name, schema, entrySchema }) => [
      [name, ...(entrySchema === null ? [] : parts.slice(name.split('.').length))].join('.'),
      schema,
    ]),
  );
  const suggestion = nearest(typed, keys.keys());
  const advice =
    suggestion === undefined
      ? ''
      : `; did you mean ${suggestion} (${keys.get(suggestion)?.description ?? 'see `robonet config explain`'})?`;
  throw invalid(`unknown setting '${typed}'${advice}`);
}

/** Reads a value as typed on a command line: text as it is, `a,b` as a list, anything else as YAML. */
export function parseValue({ key, schema, entrySchema }: Setting & { readonly key: string }, text: string): unknown {
  const expected = entrySchema ?? schema;
  const shape = Shape.of(expected);
  const isStructured = shape.allows('array', 'object') && /^\s*[[{]/.test(text);
  const isList = shape.allows('array') && !shape.allows('string') && /^[^\s,]*(?:,\s*[^\s,]+)*$/.test(text);
  const yaml = isStructured
    ? text.replaceAll('\n', '\n ')
    : JSON.stringify(isList ? text.split(/,\s*/).filter((item) => item !== '') : text);
  // Stored as typed, because each node applies the schema's defaults and transforms when it reads.
  let typed: unknown;
  const reading = readSettings(`${JSON.stringify(key)}: ${yaml}`, z.strictObject({ [key]: expected }), {
    prepare: (plain) => {
      typed = plain;
      return plain;
    },
  });
  if (reading.kind === 'problems')
    throw invalid(
      reading.problems
        .map((problem) => (problem.text.startsWith(key) ? problem.text : `${key}: ${problem.text}`))
        .join('; '),
    );
  return (isMap(typed) ? typed[key] : undefined) ?? text;
}

/** Checks a value against its setting's schema, and returns the value to store. Throws if it is not allowed. */
export function checkValue(
  { name, key, schema, entrySchema }: Setting & { readonly key: string },
  value: unknown,
): unknown {
  const entry = key.slice(name.length + 1);
  const { error } = schema.safeParse(entrySchema === null ? value : { [entry]: value });
  if (entry === '__proto__' || error !== undefined) {
    const lacksNumber = error?.issues.some((issue) => issue.code === 'invalid_type' && issue.expected === 'number');
    const fault = lacksNumber === true ? 'is not a number' : `is not allowed${entry === '' ? '' : ' under this name'}`;
    throw invalid(
      `${key}: ${JSON.stringify(value).slice(0, 80)} ${fault}; expected ${schema.description ?? 'another form'}`,
    );
  }
  // The agent's own settings are not parsed again.
  return name.includes('.') ? value : (entrySchema ?? schema).parse(value);
}
