/** Building blocks that check a value and bring it into the one form that the model uses. */
import { isAbsolute, join, resolve } from 'node:path/posix';
import { nearest } from '#core/terminal/suggest.ts';
import { fromWindows, isFromWindows } from '#core/node/portable-path.ts';
import {
  derived,
  entriesOf,
  type Field,
  FieldError,
  type Findings,
  isList,
  isMapping,
  itemsOf,
  type Json,
  mapEntries,
  textOf,
} from './field.ts';
import { bytesOf, cleanPath, durationText, nanosecondsOf } from './short-forms.ts';

export interface Scope {
  /** The folder against which relative paths are resolved. */
  readonly directory: string;
  readonly home: string;
  readonly findings: Findings;
}

/** Validates a field and returns it in its normal form. `key` names the field in error messages. */
export type Form = (field: Field, scope: Scope, key: string) => Field;

function scalar(expected: string, convert: (text: string) => Json | undefined): Form {
  return (field, _scope, key) => {
    const value = typeof field.value === 'object' ? undefined : convert(textOf(field));
    if (value === undefined) throw new FieldError(field.at, `${key}: expected ${expected}`);
    return derived(field, value);
  };
}

export const anything: Form = (field) => field;
export const text = scalar('text; put a value that contains ": " in quotes', (typed) => typed);
export const integer = scalar('a whole number', (typed) => (/^[-+]?\d+$/.test(typed) ? Number(typed) : undefined));
/** Parses a decimal number as Compose does: as a 32-bit float, written with the fewest digits that identify it. */
export const decimal = scalar('a number such as 0.5', (typed) => {
  const single = Math.fround(typed.trim() === '' ? NaN : Number(typed));
  return Array.from({ length: 9 }, (_, digits) => Number(single.toPrecision(digits + 1))).find(
    (each) => Number.isFinite(each) && Math.fround(each) === single,
  );
});
export const flag = scalar('true or false', (typed) =>
  /^(?:true|y|yes|on)$/i.test(typed) ? true : /^(?:false|n|no|off)$/i.test(typed) ? false : undefined,
);
export const bytes = scalar('a size such as 512m', (typed) => {
  const size = bytesOf(typed);
  return size === 0 ? '' : size?.toString();
});
export const duration = scalar('a duration such as 30s or 1m30s', (typed) => {
  const nanoseconds = nanosecondsOf(typed);
  return nanoseconds === undefined ? undefined : durationText(nanoseconds);
});
export const oneOf = (...choices: readonly string[]): Form =>
  scalar(`one of ${choices.join(', ')}`, (typed) => (choices.includes(typed) ? typed : undefined));

export const path: Form = (field, scope, key) => {
  const typed = textOf(text(field, scope, key));
  // No node has Windows paths, so even an absolute Windows path names files that are sent with the app.
  if (isFromWindows(scope.directory) && !isAbsolute(typed)) {
    const local = fromWindows(typed).replace(/^~/, () => scope.home);
    return { ...derived(field, resolve(scope.directory, local)), isRelative: true };
  }
  if (typed.startsWith('~')) return derived(field, cleanPath(join(scope.home, typed.slice(1))));
  if (isAbsolute(typed) || /^(?:[a-z]:[\\/]|\\\\)/i.test(typed)) return derived(field, typed);
  return { ...derived(field, cleanPath(join(scope.directory, typed))), isRelative: true };
};

/** Wraps a form so that its value stays in the model even when it is empty, zero or false. */
export function kept(form: Form): Form {
  return (...given) => ({ ...form(...given), isOptional: false });
}

export function pipe(form: Form, next: Form): Form {
  return (field, scope, key) => next(form(field, scope, key), scope, key);
}

/** Accepts a scalar in place of the long form. */
export function short(expand: (field: Field, scope: Scope) => Json, long: Form): Form {
  return (field, scope, key) =>
    long(typeof field.value === 'object' ? field : derived(field, expand(field, scope)), scope, key);
}

export function list(item: Form): Form {
  return (field, scope, key) => {
    if (!isList(field.value)) throw new FieldError(field.at, `${key}: expected a list; start each item with "- "`);
    return {
      at: field.at,
      value: field.value.flatMap((each) => scope.findings.attempt(() => item(each, scope, key)) ?? []),
    };
  };
}

export const texts = list(text);
export const oneOrMore = (item: Form): Form => short((field) => [textOf(field)], list(item));

function mapping(
  field: Field,
  scope: Scope,
  key: string,
  convert: (entry: Field, name: string) => Field | undefined,
): Field {
  if (field.value !== null && !isMapping(field.value))
    throw new FieldError(field.at, `${key}: expected indented \`key: value\` lines`);
  return mapEntries({ at: field.at, value: field.value }, (entry, name) => {
    const result = entry.tag === 'reset' ? entry : scope.findings.attempt(() => convert(entry, name));
    return result && { ...result, tag: entry.tag };
  });
}

/** Returns the form of a mapping whose keys the user chooses. */
export function dictionary(value: Form): Form {
  return (field, scope, key) => mapping(field, scope, key, (entry, name) => value(entry, scope, name));
}

/** Returns the form of a mapping with known keys. Extensions (`x-…`) are dropped, as in Compose. */
export function record(forms: Readonly<Record<string, Form>>): Form {
  return kept((field, scope, key) =>
    mapping(field, scope, key, (entry, name) => {
      const form = Object.hasOwn(forms, name) ? forms[name] : undefined;
      if (form === undefined) {
        if (name === 'x-robonet')
          throw new FieldError(entry.at, 'x-robonet applies to the whole app; move it to the top level');
        if (name.startsWith('x-')) return undefined;
        const suggestion = scope.findings.isWorthSuggesting ? nearest(name, Object.keys(forms)) : undefined;
        throw new FieldError(
          entry.at,
          `${key} has no key '${name}'; ${suggestion === undefined ? 'check its indentation, or remove it' : `did you mean ${suggestion}?`}`,
        );
      }
      if (entry.value === null && name !== 'command' && name !== 'entrypoint') return undefined;
      const result = form(entry, scope, name);
      return { ...result, isOptional: result.isOptional ?? true };
    }),
  );
}

/**
 * Returns a form that converts `NAME=value` items, or a mapping, to a mapping of text. `absent` stands for a name
 * without a value.
 */
export function pairs(absent: '' | null): Form {
  const values = dictionary((entry, scope, name) => {
    const { spelling } = entry;
    if (spelling !== undefined && spelling.typed !== spelling.text)
      scope.findings.warn(
        'convertedNumber',
        entry.at,
        `${name}: ${spelling.typed} becomes ${spelling.text}, as in Docker; put it in quotes to keep it`,
      );
    return entry.value === null ? derived(entry, absent) : text(entry, scope, name);
  });
  return (field, scope, key) => {
    if (!isList(field.value)) return values(field, scope, key);
    const split = itemsOf(texts(field, scope, key)).map((item): [string, Field] => {
      const [name = '', ...rest] = textOf(item).split('=');
      return [name, derived(item, rest.length === 0 ? null : rest.join('='))];
    });
    return values({ at: field.at, value: new Map(split) }, scope, key);
  };
}

/** Returns a form that converts a list of names, or a mapping, to a mapping. */
export function named(value: Form): Form {
  return (field, scope, key) => {
    const entries = isList(field.value)
      ? field.value.map((item): [string, Field] => [textOf(text(item, scope, key)), derived(item, null)])
      : entriesOf(field);
    return dictionary(value)(
      typeof field.value === 'object' ? { at: field.at, value: new Map(entries) } : field,
      scope,
      key,
    );
  };
}

export function nullable(form: Form): Form {
  return (field, scope, key) => (field.value === null ? { at: field.at, value: null } : form(field, scope, key));
}

/** Assigns one form to several keys, which `keys` lists separated by spaces. */
export function all(form: Form, keys: string): Record<string, Form> {
  return Object.fromEntries(keys.split(' ').map((key) => [key, form]));
}
