/** Output schemas of API methods whose contract has only a type. They are kept in `documents.ts`, which the agent never loads. A small output has its schema in the contract. */
import * as z from 'zod';
import type { Api, ApiMethod, Immutable, OutputOf } from '../contract/contract.ts';
import { aid, fingerprint, name, text } from './shared.ts';

/** Makes a type read-only at every depth. Unlike `Immutable`, it also descends into tuples. */
type DeepReadonly<Value> = Value extends object ? { readonly [Key in keyof Value]: DeepReadonly<Value[Key]> } : Value;

/** The members of the union `Documented` that accept `Value`. */
type Accepting<Value, Documented> = Documented extends unknown
  ? [Value] extends [DeepReadonly<Documented>]
    ? Documented
    : never
  : never;

/** The members of `Documented` to compare `Value` with: those that accept it, or all if it spans several. */
type Matching<Value, Documented> = [Accepting<Value, Documented>] extends [never]
  ? Documented
  : Accepting<Value, Documented>;

/** The type of a field in the members of `Union` that have it. It is `never` if none has. */
type FieldOf<Union, Key> = Union extends unknown ? (Key extends keyof Union ? Union[Key] : never) : never;

type MissingInObject<Value, Documented, Path extends string> = {
  [Key in keyof Value & string]: MissingFields<Value[Key], FieldOf<Documented, Key>, `${Path}.${Key}`>;
}[keyof Value & string];

/** The paths of the fields of `Value`, optional or not and at any depth, that `Documented` lacks. */
type MissingFields<Value, Documented, Path extends string = ''> = unknown extends Documented
  ? never
  : Value extends undefined
    ? never
    : [Documented] extends [never]
      ? Path
      : Value extends string | number
        ? never
        : Value extends readonly (infer Item)[]
          ? MissingFields<Item, Extract<Documented, readonly unknown[]>[number], `${Path}[]`>
          : Value extends object
            ? MissingInObject<Value, Matching<Value, Documented>, Path>
            : never;

/** `unknown` if the schema's type `Documented` describes `Value` in full. Otherwise, the text of the compiler's error. */
type Verdict<Value, Documented> = [Immutable<Value>] extends [DeepReadonly<Documented>]
  ? [MissingFields<Value, Documented>] extends [never]
    ? unknown
    : { readonly 'the schema lacks these fields': Extract<MissingFields<Value, Documented>, string> }
  : 'the schema rejects a value of the type in the contract';

type Fitting<Schemas> = {
  readonly [Method in keyof Schemas]: Method extends ApiMethod
    ? Verdict<OutputOf<Api[Method]>, z.output<Schemas[Method]>>
    : 'there is no such method';
};

/**
 * Declares the output schemas of API methods. It is a type error if a schema rejects a value that its method may
 * return, or lacks a field of the method's type. Only `z.looseObject` and `z.unknown` may leave fields out.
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
