/** What the nodes feature offers to clients and other features. */
import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import type { DrainStage, Ordered } from '#mesh/node/state/views.ts';
import type { DrainAccount } from './drain-account.ts';

/** The progress of draining a node. */
export interface DrainView {
  readonly aid: string;
  readonly name: string;
  readonly fingerprint: string;
  /**
   * The stage of the drain. `done` means safe to unplug. `cut-short` means that the node went offline too early, and
   * `account` lists what was at risk.
   */
  readonly stage: 'in-service' | DrainStage | 'cut-short';
  /** The work and data that only the draining node holds; null if it has not reported them to this node. */
  readonly account: DrainAccount | null;
}

export const contract = {
  api: {
    drain: {
      summary: 'Take a node out of service, or back into it.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'start or end the drain of {node}',
      input: z.strictObject({
        node: nodeReference,
        isOver: z.boolean().default(false).describe('true returns it to service'),
      }),
      output: z.custom<Ordered<null>>(),
    },
    'drain-view': {
      summary: 'The progress of a drain.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference }),
      output: z.custom<DrainView>(),
    },
  },
  events: {
    DRAIN_BEGAN: 'this node is draining: it accepts no new tasks and hands over data that no other node has',
    DRAIN_STUCK: 'a draining node holds something that no other node can take; the drain goes on once one can',
    DRAIN_DONE: 'this node is drained',
    DRAIN_AGAIN: 'this node is no longer safe to unplug, because a node holding its copies is offline',
    DRAIN_ENDED: 'this node is back in service',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    nodes: typeof contract;
  }
}
