/**
 * The author of a stored definition, as `authority.sign` creates it. An author read from the store is untrusted: check
 * it with `authority.rightsOf`.
 */
import * as z from 'zod';

export const delegatedNodes = z
  .array(z.string().regex(/^\S{1,64}$/))
  .max(16)
  .readonly();

const delegation = z.object({
  id: z.string().max(12),
  created: z.int(),
  digest: z.string().length(64),
  nodes: delegatedNodes,
  value: z.string().length(86),
});

export const authorSchema = z.object({
  kind: z.enum(['operator', 'node', 'key', 'agent']),
  name: z.string().max(200),
  node: z.string().max(100).describe('the identity of the node that signed this'),
  key: z.string().max(64).optional().describe("an operator's public key"),
  via: z.string().max(200).optional(),
  at: z.number(),
  index: z.number().describe("the mesh's log index at that time"),
  session: z.string().max(400).optional().describe("the operator's signature for that node"),
  delegation: delegation.optional().describe("the admin's signature of the operation that wrote this"),
  signature: z.string().max(100),
});

export type Author = Readonly<z.output<typeof authorSchema>>;
