import * as z from 'zod';

export const metadata = z.record(z.string(), z.string());
export const count = z.int().min(0);

export const objectInfo = z.strictObject({
  name: z.string(),
  version: z.string().describe('unique, and the same on every node'),
  size: count,
  etag: z.string().describe('as in S3: the MD5 of the content, or of its parts followed by their number'),
  storedAt: z.number().describe('milliseconds since 1970'),
  storedBy: z.string().describe('the node that accepted the write'),
  metadata,
  deleted: z.boolean().describe('this version records a deletion'),
  conflictOf: z.string().nullable().describe('the name under which this content lost a conflict'),
  copies: count.describe('reachable copies of its least replicated part'),
  copiesWanted: count,
  author: z.string().optional().describe('who asked for the write, as the node that accepted it states'),
  previousAt: z
    .number()
    .optional()
    .describe('when the version that this one replaced was stored; absent in the first version of a name'),
});
export type ObjectInfo = z.infer<typeof objectInfo>;
