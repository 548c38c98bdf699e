/** What the approvals feature offers to clients and other features. */
import * as z from 'zod';
import type { Contract } from '#agent/platform/contract.ts';
import { approvalReason, nodeReference, nothing, requestNumber } from '#agent/platform/inputs.ts';
import { ADMISSION_MODES } from '#mesh/admission/roles.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { PolicyView } from '#mesh/ledger/policy-view.ts';
import type { Ordered } from '#mesh/swarm/views.ts';

export const contract = {
  api: {
    drill: {
      summary: 'Run a high-risk command that changes nothing.',
      role: 'admin',
      risk: 'high',
      input: z.strictObject({ nodes: z.array(nodeReference).min(1).max(APPROVAL_LIMITS.targetsMax), reason: approvalReason }),
      output: z.custom<Ordered<null>>(),
    },
    'set-admission': {
      summary: 'Set who may join.',
      role: 'admin',
      risk: 'high',
      input: z.strictObject({ admission: z.enum(ADMISSION_MODES) }),
      output: z.custom<Ordered<null>>(),
    },
    'set-quorum': {
      summary: 'Set how many voters must approve a command.',
      role: 'admin',
      risk: 'high',
      input: z.strictObject({ command: z.string().min(1).max(32), quorum: z.int().min(0).max(1_000).nullable() }),
      output: z.custom<Ordered<null>>(),
    },
    answer: {
      summary: 'Approve or deny a waiting request at this node.',
      role: 'local',
      risk: 'write',
      input: z.strictObject({ request: requestNumber, approves: z.boolean(), reason: approvalReason }),
      output: z.custom<CommandView>(),
    },
    policy: {
      summary: 'The admission mode and the quorum of each command.',
      role: 'viewer',
      risk: 'read',
      input: nothing,
      output: z.custom<PolicyView>(),
    },
    request: {
      summary: 'The state of one request.',
      role: 'viewer',
      risk: 'read',
      input: z.strictObject({ request: requestNumber }),
      output: z.custom<CommandView>(),
    },
    log: {
      summary: 'The signed mesh log, as base64url entries.',
      role: 'viewer',
      risk: 'read',
      input: nothing,
      output: z.custom<readonly string[]>(),
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract.ts' {
  interface Contracts {
    approvals: typeof contract;
  }
}
