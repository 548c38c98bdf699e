/** The `x-robonet` section, which Docker ignores. */
import {
  fileKeyOf,
  readFields,
  SERVICE_FIELDS,
  type ServiceField,
  shellWords,
} from '#agent/features/deploy/services/public/fields.ts';
import type { ServiceSpec } from '#agent/features/deploy/services/public/spec.ts';
import { child, entriesOf, type Field, FieldError, type Findings, itemsOf, textOf } from '#agent/lib/compose/field.ts';
import {
  bytes,
  type Form,
  anything,
  dictionary,
  duration,
  flag,
  integer,
  oneOf,
  oneOrMore,
  texts,
  record,
  text,
  pairs,
} from '#agent/lib/compose/forms.ts';
import { nanosecondsOf } from '#agent/lib/compose/short-forms.ts';
import { volumeWindowMs } from '#agent/features/deploy/services/public/volume-spec.ts';
import { editDistance } from '#core/terminal/suggest.ts';

const APP_FIELDS = SERVICE_FIELDS.filter(({ isForApps }) => isForApps);

/** How each kind of value is validated and read. The values are written as elsewhere in a Compose file. */
const KINDS: Readonly<Record<ServiceField['kind'], { form: Form; read: (field: Field) => unknown }>> = {
  number: { form: integer, read: (field) => numberOf(field) },
  duration: { form: duration, read: (field) => millisecondsOf(field) },
  size: { form: bytes, read: (field) => numberOf(field) },
  text: { form: oneOrMore(text), read: (field) => itemsOf(field).map(textOf).join(',') },
  path: { form: text, read: textOf },
  command: { form: text, read: (field) => shellWords(textOf(field)) },
};

const volumeWindow: Form = (typed, scope, key) => {
  const field = duration(typed, scope, key);
  const issue = volumeWindowMs.safeParse(millisecondsOf(field)).error?.issues[0];
  if (issue !== undefined) throw new FieldError(field.at, `${key}: ${issue.message}`);
  return field;
};

const scriptOrWords: Form = (field, scope, key) =>
  field.value === null ? field : (typeof field.value === 'object' ? texts : text)(field, scope, key);

const form = record({
  on: oneOrMore(text),
  needs: oneOrMore(text),
  ...Object.fromEntries(APP_FIELDS.map((each) => [fileKeyOf(each), KINDS[each.kind].form])),
  copies: integer,
  window: volumeWindow,
  publish: anything,
  schedules: dictionary(
    record({
      cron: text,
      timezone: text,
      service: text,
      command: scriptOrWords,
      user: text,
      catch_up: oneOf('once', 'none'),
    }),
  ),
  environment: dictionary(pairs('')),
  renamed: dictionary(text),
  volumes: dictionary(record({ copies: integer, window: volumeWindow, empty: flag })),
});

export interface VolumeSettings {
  readonly field: Field;
  readonly copies: number | undefined;
  readonly windowMs: number | undefined;
  /** True if the volume starts empty, instead of being filled from the folder beside the Compose file. */
  readonly isEmpty: boolean;
}

export interface Settings {
  readonly field: Field;
  readonly on: readonly string[];
  readonly needs: string;
  readonly fields: Partial<ServiceSpec>;
  readonly copies: number | undefined;
  readonly windowMs: number | undefined;
  /** The earlier name under which each renamed volume keeps its data, keyed by the name that it would otherwise get. */
  readonly renamed: ReadonlyMap<string, Field>;
  readonly volumes: ReadonlyMap<string, VolumeSettings>;
}

export const numberOf = (field: Field | undefined): number | undefined =>
  field === undefined ? undefined : Number(textOf(field));
export const millisecondsOf = (field: Field | undefined): number | undefined =>
  field && Math.round((nanosecondsOf(textOf(field)) ?? 0) / 1e6);

export function readSettings(model: Field, findings: Findings): Settings {
  for (const [key, { at }] of entriesOf(model)) {
    const isMisspelt = key !== 'x-robonet' && editDistance(key.toLowerCase(), 'x-robonet') <= 1;
    if (isMisspelt) findings.warn('misspeltSettings', at, `${key} is ignored; did you mean x-robonet?`);
  }
  const empty = { at: model.at, value: null };
  const field =
    findings.attempt(() =>
      form(child(model, 'x-robonet') ?? empty, { directory: '/', home: '/', findings }, 'x-robonet'),
    ) ?? empty;
  const volume = (entry: Field): VolumeSettings => ({
    field: entry,
    copies: numberOf(child(entry, 'copies')),
    windowMs: millisecondsOf(child(entry, 'window')),
    isEmpty: child(entry, 'empty')?.value === true,
  });
  return {
    field,
    on: itemsOf(child(field, 'on')).map(textOf),
    needs: itemsOf(child(field, 'needs')).map(textOf).join(','),
    fields: readFields((each) => {
      const given = APP_FIELDS.includes(each) ? child(field, fileKeyOf(each)) : undefined;
      return given && KINDS[each.kind].read(given);
    }),
    copies: numberOf(child(field, 'copies')),
    windowMs: millisecondsOf(child(field, 'window')),
    renamed: new Map(entriesOf(child(field, 'renamed'))),
    volumes: new Map(entriesOf(child(field, 'volumes')).map(([name, entry]) => [name, volume(entry)])),
  };
}
