/** Output schemas of API methods whose contract has only a type. They are kept in `documents.ts`, which the agent never loads. A small output has its schema in the contract. */
import * as z from 'zod';
import type { Api, ApiMethod, Immutable, OutputOf } from '../contract/contract.ts';
import { aid, fingerprint, name, text } from './shared.ts';

/** Makes a type read-only at every depth. Unlike `Immutable`, it also descends into tuples. */
type DeepReadonly<Value> = Value extends object ? { readonly [Key in keyof Value]: DeepReadonly<Value[Key]> } : Value;

type Fitting<Schemas> = {
  readonly [Method in keyof Schemas]: Method extends ApiMethod
    ? Immutable<OutputOf<Api[Method]>> extends DeepReadonly<z.output<Schemas[Method]>>
      ? unknown
      : 'the schema rejects a value of the type in the contract'
    : 'there is no such method';
};

/**
 * Declares the output schemas of API methods. A schema that rejects a value that its method may return is a type error.
 */
export function defineOutputs<Schemas extends Readonly<Record<string, z.ZodType>>>(
  schemas: Schemas & NoInfer<Fitting<Schemas>>,
): Readonly<Record<string, z.ZodType>> {
  return schemas;
}

export const requestId = text
  .nullable()
  .describe('the high-risk request to follow with the `request` method; null if none was needed');

export const namedIdentity = z.strictObject({ aid, fingerprint, name });

/** The result of a high-risk method. */
export function requested<Value extends z.ZodType>(value: Value) {
  return z.strictObject({ request: requestId, value });
}
