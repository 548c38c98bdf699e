/** Checks a value against a schema and words the first violation for a person. */
import type * as z from 'zod';
import { Fault } from '#core/errors/fault.ts';

const TYPE_NAMES: Readonly<Record<string, string>> = { string: 'text', int: 'a whole number', number: 'a number', boolean: 'true or false', array: 'a list' };
const SIZE_UNITS: Readonly<Record<string, string>> = { string: ' characters', array: ' items' };

export function validate<Schema extends z.ZodType>(schema: Schema, value: unknown): z.output<Schema> {
  const checked = schema.safeParse(value, { error: describeIssue });
  if (checked.success) return checked.data;
  const [issue] = checked.error.issues;
  throw new Fault('RN-AGENT-008', `invalid ${issue?.path.map(String).join('.') || 'request'}: ${issue?.message ?? 'wrong form'}`);
}

/** Used where the schema has no message of its own. */
function describeIssue(issue: z.core.$ZodRawIssue): string {
  switch (issue.code) {
    case 'too_big':
      return `expected ${issue.inclusive === false ? 'less than' : 'at most'} ${String(issue.maximum)}${SIZE_UNITS[issue.origin] ?? ''}`;
    case 'too_small':
      if (issue.minimum === 1 && issue.origin in SIZE_UNITS) return 'it is empty';
      return `expected ${issue.inclusive === false ? 'more than' : 'at least'} ${String(issue.minimum)}${SIZE_UNITS[issue.origin] ?? ''}`;
    case 'invalid_type':
      return issue.input === undefined ? 'it is missing' : `expected ${TYPE_NAMES[issue.expected] ?? 'an object'}`;
    case 'invalid_value':
      return `expected one of ${issue.values.map(String).join(', ')}`;
    case 'unrecognized_keys':
      return `unknown field ${issue.keys.join(', ').slice(0, 80)}`;
    default:
      return 'it does not have the expected form';
  }
}
