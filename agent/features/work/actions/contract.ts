import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { approvalReason, nodeReference } from '#agent/platform/contract/inputs.ts';
import type { ActAnswer } from './public/request.ts';

/**
 * Runs actions on this machine without a high-risk request. The calling feature must have verified an approval itself.
 */
export interface LocalActions {
  /**
   * Reboots this machine. With `isResumed`, only reports the result of the reboot that an earlier run of the agent
   * started.
   */
  reboot(isResumed: boolean): Promise<string>;
}

export const contract = {
  api: {
    act: {
      summary: 'Run an action on nodes, one at a time.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'run the action {action}',
      input: z.strictObject({
        action: z.string().min(1).max(32),
        words: z.array(z.string().max(300)).max(64).default([]),
        needs: z.string().max(1_000).default(''),
        on: z.array(nodeReference).max(1_000).describe('an empty list selects all nodes that meet `needs`'),
        reason: approvalReason.default(''),
        dryRun: z.boolean().default(false),
        unattended: z.boolean().optional().describe("the request does not count as a person's approval at this node"),
      }),
      output: z.custom<ActAnswer>(),
    },
  },
  events: {
    SHUTDOWN_FAILED: 'an approved shutdown failed: this machine is still running',
    FILES_COPIED: 'files were copied from another node into a folder here; the event lists them and any failures',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    actions: typeof contract;
  }
  interface Provided {
    actions: LocalActions;
  }
}
