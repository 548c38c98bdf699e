/** Field schemas that all JSON documents share, so that each field has the same description everywhere. */
import * as z from 'zod';

/** Makes a type read-only at every depth. An optional field may be absent but not `undefined`, as in JSON. */
type Json<Value> = Value extends object
  ? { readonly [Key in keyof Value]: Json<Exclude<Value[Key], undefined>> }
  : Value;

/** The type of the values that a schema describes. Import the schema with `import type`, so that it is not loaded. */
export type JsonOf<Schema> = Json<z.output<Schema>>;

export const text = z.string();

export const flag = z.boolean();

/** A whole number or a measured value. */
export const count = z.number();

export const millis = z.number();

/** A node's identity. */
export const aid = text.describe('identity, `rn1…`');

/** The short form of a node's identity, which people compare. */
export const fingerprint = text.describe('`XXXX-XXXX-XXXX-XXXX`');

/** A node's name. */
export const name = text.describe('name in the mesh');

/** A wall-clock timestamp. */
export const wall = millis.describe('milliseconds since 1970');

/** A node's trust level. */
export const level = z.int().min(0).max(4).describe('0 stranger … 4 core');

/**
 * Returns the schema of a JSON document with these fields, the format version `v` (1) and the document's name in
 * `type`.
 */
export function documentOf<Shape extends z.ZodRawShape>(type: string, fields: Shape) {
  return z.strictObject({ v: z.literal(1), type: z.literal(type), ...fields });
}

/** A document's fields without `v` and `type`, as the API returns them. */
export function fieldsOf<Shape extends z.ZodRawShape & Record<'v' | 'type', z.ZodType>>({
  shape,
}: {
  readonly shape: Shape;
}) {
  const { v: _version, type: _type, ...fields } = shape;
  return z.strictObject(fields);
}
