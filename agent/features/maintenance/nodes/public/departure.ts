/**
 * The operation in which this node leaves the mesh. Its record is stored on the node itself, since it outlasts the
 * membership.
 */
import * as z from 'zod';
import { nodeLock, type OperationKind } from '#agent/platform/contract/operation.ts';
import { SETTLE_MS } from '#agent/platform/operations/rules.ts';
import { identity } from '#agent/features/cluster/members/public/removal.ts';

const input = z.object({
  node: identity,
  /** The services whose volumes first move to a standby. */
  moves: z.array(z.string().max(200)).max(500),
});
export type Departure = z.output<typeof input>;

export const departureResult = z.object({ unrecorded: z.string().optional() });

export const departure: OperationKind<Departure> = {
  name: 'members.leave',
  input,
  needsAdmin: false,
  isLocal: true,
  settleMs: SETTLE_MS,
  title: () => 'leaving the mesh',
  locks: ({ node }) => [nodeLock(node)],
  runsOn: ({ node }) => node,
  // The steps run with the caller's rights. `permits` only determines which requests the client may sign.
  permits: ({ node }, call) =>
    call.method === 'add-voter' || (call.method === 'remove-voter' && call.input['node'] === node),
};
