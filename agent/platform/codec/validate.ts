/** Checks a value against a schema and throws the first violation. The command line replaces its field by the flag. */
import * as z from 'zod';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { check } from '#core/node/validation.ts';

interface Usage {
  uses: number;
  compiled: z.ZodType | undefined;
}

/** Compiling a schema costs memory, so only those in frequent use are compiled. */
const COMPILED_AFTER_USES = 200;
const usage = new WeakMap<z.ZodType, Usage>();

export function validate<Schema extends z.ZodType>(schema: Schema, value: unknown): z.output<Schema> {
  const checked = check(fastest(schema), value, 'request');
  if (checked.kind === 'valid') return checked.value;
  throw new Fault(ERROR_CODE.invalidRequest, checked.problem);
}

function fastest<Schema extends z.ZodType>(schema: Schema): Schema {
  const entry = use(schema);
  if (entry.uses >= COMPILED_AFTER_USES) {
    entry.compiled ??= z.compile(schema);
    return entry.compiled as Schema;
  }
  return schema;
}

function use(schema: z.ZodType): Usage {
  let entry = usage.get(schema);
  if (entry === undefined) {
    entry = { uses: 0, compiled: undefined };
    usage.set(schema, entry);
  }
  if (entry.uses < COMPILED_AFTER_USES) entry.uses += 1;
  return entry;
}
