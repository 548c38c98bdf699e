/** The author of a stored definition, as `authority.sign` makes it. Read from the store it is untrusted, so ask `authority.rightsOf`. */
import * as z from 'zod';

export const authorSchema = z.object({
  kind: z.enum(['operator', 'node', 'key', 'agent']),
  name: z.string().max(200),
  node: z.string().max(100).describe('the identity of the node that signed this'),
  key: z.string().max(64).optional().describe("an operator's public key"),
  via: z.string().max(200).optional(),
  at: z.number(),
  index: z.number().describe("the mesh's log index at that time"),
  session: z.string().max(400).optional().describe("the operator's signature for that node"),
  signature: z.string().max(100),
});

export type Author = Readonly<z.output<typeof authorSchema>>;
