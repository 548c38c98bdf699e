/** Removing a member that may have a vote. Retiring and replacing a node end in the same steps. */
import * as z from 'zod';
import { type Call, nodeLock, type OperationKind } from '#agent/platform/contract/operation.ts';

export const identity = z.string().max(100);

const input = z.object({
  node: identity,
  name: z.string().max(100),
  /** If this is set, the node's identity is closed, with its successor if any. Otherwise the node is forgotten. */
  close: z.object({ replacedBy: identity.nullable() }).optional(),
});
export type Removal = z.output<typeof input>;

export function permitsRemoval({ node, close }: Removal, { method, input: given }: Call): boolean {
  if (given['node'] !== node) return false;
  if (method === 'remove-voter') return true;
  return close === undefined ? method === 'forget' : method === 'close' && given['replacedBy'] === close.replacedBy;
}

export const removal: OperationKind<Removal> = {
  name: 'members.remove',
  input,
  needsAdmin: false,
  title: ({ name }) => `removing ${name}`,
  locks: ({ node }) => [nodeLock(node)],
  avoids: ({ node }) => node,
  permits: permitsRemoval,
};
