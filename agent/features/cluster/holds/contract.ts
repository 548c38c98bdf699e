import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import {
  holdsRow,
  type Interruption,
  interruption,
  nodeHolds,
  overridden,
  type Postponement,
  postponement,
} from './public/schemas.ts';
import { settings } from './settings.ts';

const app = z.string().min(1).max(100).optional().describe("only this app's holds and changes");

interface WaitOptions {
  readonly signal: AbortSignal;
  /** Called after each check that has postponed the change. */
  readonly onWait?: (postponement: Postponement) => void;
}

export interface Holds {
  /**
   * Returns why the node with this ID must not be interrupted now, or null if it may be. `status` lists a postponed
   * change as waiting for as long as the caller keeps checking. An agent without holds permits everything. Throws if
   * the node does not respond. A failover, a ban and the replacement of a failed version must not call this.
   */
  check(node: string, interruption: Interruption, signal?: AbortSignal): Promise<Postponement | null>;
  /** Repeats `check` until the node may be interrupted. Rejects when `signal` aborts. */
  wait(node: string, interruption: Interruption, options: WaitOptions): Promise<void>;
  /**
   * Runs `work` for one node after another, each as soon as it may be interrupted. A node with a hold does not delay
   * the other nodes.
   */
  forEachFree(
    nodes: readonly string[],
    interruption: Interruption,
    signal: AbortSignal,
    work: (node: string) => Promise<void>,
  ): Promise<void>;
  /**
   * Returns a sentence, without its full stop, about the change of this app that is postponed on this node, or
   * undefined if there is none.
   */
  waitingChangeOf(app: string): string | undefined;
}

export const contract = {
  settings,
  api: {
    'holds.list': {
      summary: "Each node's holds, the changes that wait, and its weekly window.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference.optional() }),
      output: z.array(holdsRow),
    },
    'holds.override': {
      summary: "End a node's present holds, and let its waiting changes proceed.",
      role: 'admin',
      risk: 'write',
      touches: { node: 'node', action: 'override the holds' },
      safeguard: 'own-node',
      timeline: 'override the holds of {node}',
      input: z.strictObject({ node: nodeReference, app, dryRun: z.boolean().default(false) }),
      output: overridden,
    },
  },
  rpc: {
    'holds.check': {
      summary: 'Whether a change may interrupt this node now.',
      access: 'read',
      touches: 'unprotected',
      input: interruption,
      output: postponement.nullable(),
    },
    'holds.withdraw': {
      summary: 'Stop listing a cancelled change as waiting here.',
      access: 'read',
      touches: 'unprotected',
      input: interruption.pick({ what: true }),
      output: z.null(),
    },
    'holds.read': {
      summary: 'The holds and waiting changes here.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: nodeHolds,
    },
    'holds.override-here': {
      summary: 'Override the holds of this node.',
      access: 'work',
      touches: { ownNode: 'override the holds' },
      input: z.object({ app, dryRun: z.boolean() }),
      output: overridden,
    },
  },
  events: {
    CHANGE_POSTPONED: "a change waits for a program's hold on its node, or for the node's weekly window",
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    holds: typeof contract;
  }
  interface Provided {
    holds: Holds;
  }
}
