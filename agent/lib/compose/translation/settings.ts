/** The `x-robonet` section, which Docker ignores. */
import { child, entriesOf, type Field, type Findings, itemsOf, textOf } from '../parser/field.ts';
import { anything, dictionary, duration, flag, integer, oneOrMore, record, text } from '../parser/forms.ts';
import { nanosecondsOf } from '../parser/short-forms.ts';

const form = record({
  on: oneOrMore(text),
  needs: oneOrMore(text),
  replicas: integer,
  start_period: duration,
  copies: integer,
  publish: anything,
  volumes: dictionary(record({ copies: integer, empty: flag })),
});

export interface VolumeSettings {
  readonly field: Field;
  readonly copies: number | undefined;
  /** Do not fill it from the folder beside the file. */
  readonly isEmpty: boolean;
}

export interface Settings {
  readonly field: Field;
  readonly on: readonly string[];
  readonly needs: string;
  readonly replicas: number;
  readonly startPeriodMs: number | undefined;
  readonly copies: number | undefined;
  readonly volumes: ReadonlyMap<string, VolumeSettings>;
}

export const numberOf = (field: Field | undefined): number | undefined =>
  field === undefined ? undefined : Number(textOf(field));
export const millisecondsOf = (field: Field | undefined): number | undefined =>
  field && Math.round((nanosecondsOf(textOf(field)) ?? 0) / 1e6);

export function readSettings(model: Field, findings: Findings): Settings {
  const empty = { at: model.at, value: null };
  const field =
    findings.attempt(() =>
      form(child(model, 'x-robonet') ?? empty, { directory: '/', home: '/', findings }, 'x-robonet'),
    ) ?? empty;
  const volume = (entry: Field): VolumeSettings => ({
    field: entry,
    copies: numberOf(child(entry, 'copies')),
    isEmpty: child(entry, 'empty')?.value === true,
  });
  return {
    field,
    on: itemsOf(child(field, 'on')).map(textOf),
    needs: itemsOf(child(field, 'needs')).map(textOf).join(','),
    replicas: numberOf(child(field, 'replicas')) ?? 1,
    startPeriodMs: millisecondsOf(child(field, 'start_period')),
    copies: numberOf(child(field, 'copies')),
    volumes: new Map(entriesOf(child(field, 'volumes')).map(([name, entry]) => [name, volume(entry)])),
  };
}
