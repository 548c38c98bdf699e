/** Checks a value against a schema and throws the first violation. The command line replaces its field by the flag. */
import * as z from 'zod';
import { Fault } from '#core/errors/fault.ts';
import { check } from '#core/node/validation.ts';

/** Compiling a schema costs memory, so only those in frequent use are compiled. */
const COMPILED_AFTER_USES = 200;
const usage = new WeakMap<z.ZodType, { uses: number; schema: z.ZodType }>();

export function validate<Schema extends z.ZodType>(schema: Schema, value: unknown): z.output<Schema> {
  const checked = check(fastest(schema), value, 'request');
  if (checked.kind === 'valid') return checked.value;
  throw new Fault('RN-AGENT-008', checked.problem);
}

function fastest<Schema extends z.ZodType>(schema: Schema): Schema {
  let entry = usage.get(schema);
  if (entry === undefined) usage.set(schema, (entry = { uses: 0, schema }));
  entry.uses += 1;
  if (entry.uses === COMPILED_AFTER_USES) entry.schema = z.compile(schema);
  return entry.schema as Schema;
}
