/** Checks a value against a schema and throws the first violation. The command line replaces its field by the flag. */
import type * as z from 'zod';
import { Fault } from '#core/errors/fault.ts';
import { check } from '#core/node/validation.ts';

export function validate<Schema extends z.ZodType>(schema: Schema, value: unknown): z.output<Schema> {
  const checked = check(schema, value, 'request');
  if (checked.kind === 'valid') return checked.value;
  throw new Fault('RN-AGENT-008', checked.problem);
}
