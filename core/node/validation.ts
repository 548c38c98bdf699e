/** Describes schema violations in words for users. Zod's own messages are never shown. */
import type * as z from 'zod';
import { formatLimit } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';

const TYPE_NAMES: Readonly<Record<string, string>> = {
  string: 'text',
  int: 'a whole number',
  number: 'a number',
  boolean: 'true or false',
  array: 'a list',
};
const SIZE_UNITS: Readonly<Record<string, string>> = { string: ' characters', array: ' items' };
const FORMAT_NAMES: Readonly<Record<string, string>> = {
  url: 'a URL such as http://host:8080',
  date: 'a date such as 2031-04-30',
  datetime: 'a time such as 2031-04-30T18:00:00Z',
  base64: 'base64',
};

/** The message of a violation for which nothing more specific is known. */
export const WRONG_FORM = 'it does not have the expected form';

export type Checked<Value> =
  | { readonly kind: 'valid'; readonly value: Value }
  | { readonly kind: 'invalid'; readonly problem: string };

/**
 * Validates a value against a schema. A problem reads "invalid FIELD: …", with `whole` as FIELD if no single field is
 * at fault.
 */
export function check<Schema extends z.ZodType>(
  schema: Schema,
  value: unknown,
  whole: string,
): Checked<z.output<Schema>> {
  const checked = schema.safeParse(value, { error: describeValue });
  if (checked.success) return { kind: 'valid', value: checked.data };
  const { path, message } = firstIssue(checked.error.issues);
  return { kind: 'invalid', problem: `invalid ${path.map(String).join('.') || whole}: ${message}` };
}

/**
 * Returns the message for a violation whose schema has none of its own. It is a zod error map, and never quotes a value
 * of the input.
 */
export function describeIssue(issue: z.core.$ZodRawIssue): string {
  switch (issue.code) {
    case 'too_big':
      return `expected ${issue.inclusive === false ? 'less than' : 'at most'} ${amount(issue.maximum, issue.origin, issue.path)}`;
    case 'too_small':
      if (issue.minimum === 1 && issue.origin in SIZE_UNITS) return 'it is empty';
      return `expected ${issue.inclusive === false ? 'more than' : 'at least'} ${amount(issue.minimum, issue.origin, issue.path)}`;
    case 'invalid_type':
      return `expected ${TYPE_NAMES[issue.expected] ?? 'an object'}`;
    case 'invalid_value':
      return `expected ${issue.values.length === 1 ? '' : 'one of '}${issue.values.map(String).join(', ')}`;
    case 'invalid_format':
      return issue.format in FORMAT_NAMES ? `expected ${FORMAT_NAMES[issue.format] ?? ''}` : WRONG_FORM;
    case 'unrecognized_keys':
      return `unknown field ${issue.keys.join(', ').slice(0, 80)}`;
    default:
      return WRONG_FORM;
  }
}

function describeValue(issue: z.core.$ZodRawIssue): string {
  return issue.code === 'invalid_type' && issue.input === undefined ? 'it is missing' : describeIssue(issue);
}

/** Formats a limit with its unit. A number's unit comes from the field's name, as in `timeoutMs` and `memoryBytes`. */
function amount(limit: number | bigint, origin: string, path: readonly PropertyKey[] = []): string {
  if (origin in SIZE_UNITS) return `${String(limit)}${SIZE_UNITS[origin] ?? ''}`;
  const field = String(path.at(-1));
  if (field.endsWith('Ms')) return formatLimit(Number(limit));
  return field.endsWith('Bytes') && Number(limit) % 1024 === 0 ? formatBytes(Number(limit)) : String(limit);
}

/**
 * Returns the first issue's path and message. For a union in which only one alternative has the value's type, returns
 * that alternative's issue.
 */
function firstIssue([issue]: readonly z.core.$ZodIssue[]): Pick<z.core.$ZodIssue, 'path' | 'message'> {
  if (issue === undefined) return { path: [], message: WRONG_FORM };
  if (issue.code !== 'invalid_union' || issue.message !== WRONG_FORM) return issue;
  const [only, ...others] = issue.errors.filter(
    (issues) => !issues.some(({ code, path }) => code === 'invalid_type' && path.length === 0),
  );
  if (only === undefined || others.length > 0) return issue;
  const inner = firstIssue(only);
  return { path: [...issue.path, ...inner.path], message: inner.message };
}
