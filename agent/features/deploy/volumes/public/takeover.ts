/** Going on without a dead node. The mesh may have no quorum, so the record is on the node that was asked. */
import * as z from 'zod';
import type { OperationKind } from '#agent/platform/contract/operation.ts';
import { SETTLE_MS } from '#agent/platform/operations/rules.ts';

const input = z.object({
  node: z.string().max(100),
  name: z.string().max(100),
  /** The id of the confirmed plan, if the quorum must be repaired first. */
  repair: z.string().max(8).nullable(),
});
export type TakeoverInput = z.output<typeof input>;

export const takeover: OperationKind<TakeoverInput> = {
  name: 'volumes.take-over',
  input,
  needsAdmin: false,
  isLocal: true,
  settleMs: SETTLE_MS,
  title: ({ name }) => `taking over from ${name}`,
  // Not the node's lock: an operation that holds that could not be cancelled without a quorum.
  locks: ({ node }) => [`takeover ${node}`],
  permits: () => false,
};

export const repairReason = (name: string): string => `take over from ${name}`;
