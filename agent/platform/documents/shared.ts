/** Words that all documents have in common: one thing is called and described the same wherever it stands. */
import * as z from 'zod';

export const text = z.string();

/** Yes or no. */
export const flag = z.boolean();

/** A whole number, or a measure. */
export const count = z.number();

export const millis = z.number();

/** Who it is. */
export const aid = text.describe('identity, `rn1…`');

/** The same, as people compare it. */
export const fingerprint = text.describe('`XXXX-XXXX-XXXX-XXXX`');

/** What people call it. */
export const name = text.describe('name in the mesh');

/** When. */
export const wall = millis.describe('milliseconds since 1970');

/** How far it is trusted. */
export const level = z.int().min(0).max(4).describe('0 stranger … 4 core');

/** One document: `v` is 1, `type` its name. */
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
