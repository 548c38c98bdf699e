import * as z from 'zod';

export const id = z.string().regex(/^[0-9a-f]{32}$/);

const bytes = z.custom<Uint8Array>((value) => value instanceof Uint8Array);

/** Who purged a version. A receiver trusts the field `node` only if the record came from that node itself. */
export const purge = z.object({
  node: z.string().max(64),
  author: z.string().max(200).optional(),
  statedOperator: z.string().max(200).optional(),
  via: z.enum(['s3', 'undo']).optional(),
  at: z.number(),
});

/** An encrypted version, or its tombstone. `hidden` is the version that a tombstone hides, while the sender has it in its trash. */
export const record = z.object({
  id,
  purged: z.boolean(),
  body: bytes,
  hidden: bytes.optional(),
  by: purge.optional(),
});
export type SealedRecord = z.infer<typeof record>;

/** Bytes in the pieces in which they arrived, to avoid copying. */
export type Pieces = readonly Uint8Array[];
