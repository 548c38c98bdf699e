/** What depends on an operator's or a node's rights. */
import * as z from 'zod';
import type { Author } from './author.ts';
import type { ApiMethodSpec } from '../contract/contract.ts';

const holder = z.strictObject({
  key: z.string().max(64).optional().describe("an operator's public key in hexadecimal"),
  node: z.string().max(100).optional().describe("a node's identity"),
  isBan: z.boolean().default(false).describe('a ban also ends what operators saved through the node'),
  becomesRemote: z.boolean().optional().describe('the node stays as a remote device, with its own apps'),
});
export type Holder = z.output<typeof holder>;

export const ADOPTIONS = ['services.apply', 'backups.schedule', 'alerts.adopt', 'workflows.adopt'] as const;

const dependant = z.strictObject({
  what: z.string().describe('such as "workflow backup"'),
  ends: z.boolean().describe('false if it stays in force until the owner acts'),
  next: z.string(),
  adoption: z
    .object({ method: z.enum(ADOPTIONS), input: z.record(z.string(), z.unknown()) })
    .optional()
    .describe('the call that makes the caller its author'),
});
export const dependantList = z.array(dependant);
export type Dependant = z.output<typeof dependant>;

/**
 * A feature declares this method as `FEATURE.dependants` if its inventory has dependants. The runtime answers it from
 * that inventory, and starts the feature before anybody's rights end.
 */
export const dependantsMethod = {
  summary: "What depends on an operator's or a node's rights.",
  role: 'viewer',
  risk: 'read',
  touches: 'unprotected',
  input: holder,
  output: dependantList,
} as const satisfies ApiMethodSpec;

/** Whether `authority.rightsOf` ends this author's rights together with the holder's. */
export function dependsOn(author: Author | undefined, { key, node, isBan }: Holder): boolean {
  if (author === undefined) return false;
  return (key !== undefined && author.key === key) || (author.node === node && (isBan || author.key === undefined));
}
