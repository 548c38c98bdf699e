/**
 * The operation behind `node take-over`. The mesh may have no quorum, so its record stays on the node that received the
 * request.
 */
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
  // The operation does not take the node's own lock, because another operation that holds that lock could not be
  // cancelled without a quorum.
  locks: ({ node }) => [`takeover ${node}`],
  permits: () => false,
};

export const repairReason = (name: string): string => `take over from ${name}`;
