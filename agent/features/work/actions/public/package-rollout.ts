/** `update-packages` as an operation. */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { approvalReason } from '#agent/platform/contract/inputs.ts';
import type { OperationKind } from '#agent/platform/contract/operation.ts';
import { HOUR, SECOND } from '#core/time/time.ts';

const input = z.object({
  /** In rollout order. */
  nodes: z.array(z.object({ aid: z.string(), name: z.string() })).min(1),
  packages: z.array(z.string()),
  reason: approvalReason,
  /** A request ends after an hour, so each node gets its own, unless people would have to approve each. */
  nodesPerRequest: z.int().min(1),
});
export type RolloutInput = z.output<typeof input>;

/** The checkpoint, and the result. */
export const doneRequests = z.array(z.string());

export const packageRollout: OperationKind<RolloutInput> = {
  name: 'actions.update-packages',
  input,
  needsAdmin: false,
  patienceMs: HOUR,
  settleMs: 15 * SECOND,
  title: ({ nodes }) => `rolling out package updates to ${nodes.map(({ name }) => name).join(', ')}`,
  // Each node's own update holds that node's lock.
  locks: ({ nodes }) => nodes.map(({ aid }) => `packages ${aid}`),
  permits: ({ nodes, packages }, { method, input: { action, words, on } }) =>
    method === 'act' &&
    action === 'update-packages' &&
    isDeepStrictEqual(words, packages) &&
    Array.isArray(on) &&
    on.length > 0 &&
    on.every((node) => nodes.some(({ aid }) => aid === node)),
};
