/** What the approvals feature offers to clients and other features. */
import * as z from 'zod';
import { text } from '#agent/platform/documents/shared.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { dependantsMethod } from '#agent/platform/authority/dependants.ts';
import { rights } from '#agent/platform/permits/permit.ts';
import { approvalReason, nodeReference, nothing, requestNumber } from '#agent/platform/contract/inputs.ts';
import { ADMISSION_MODES } from '#mesh/admission/roles.ts';
import { OPERATIONS } from '#mesh/approvals/catalogue.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import { OPERATOR_NAME, OPERATOR_ROLES } from '#mesh/approvals/operators.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { PolicyView } from '#mesh/ledger/policy-view.ts';
import type { Preview } from '#mesh/ledger/request-progress.ts';
import type { Ordered } from '#mesh/node/state/views.ts';

const targets = z.array(nodeReference).max(APPROVAL_LIMITS.targetsMax);
export const operator = z.strictObject({
  name: z.string().regex(OPERATOR_NAME),
  role: z.enum(OPERATOR_ROLES),
  key: z.string().max(64).describe('the public key'),
});
const operation = z.strictObject({
  name: z.string().max(100),
  input: z.unknown(),
  nodes: targets.optional(),
  reason: approvalReason.optional(),
});

export type OperatorView = z.infer<typeof operator>;

/** The input of `approvals.preview`: the high-risk command to check. New features use the kind `operation`. */
const previewed = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('operation'), operation }),
  z.strictObject({ kind: z.enum(['operator-add', 'operator-revoke']), operator }),
  z.strictObject({
    kind: z.literal('act'),
    operation: z.enum(OPERATIONS.map(({ name }) => name)),
    words: z.array(z.string()).default([]),
    targets,
    reason: approvalReason.default(''),
  }),
  z.strictObject({ kind: z.enum(['forget', 'unbar', 'remove-voter']), who: nodeReference }),
  z.strictObject({ kind: z.literal('add-voter'), who: nodeReference, witness: z.boolean() }),
  z.strictObject({ kind: z.literal('bar'), who: nodeReference, reason: z.string() }),
  z.strictObject({ kind: z.literal('close'), who: nodeReference, replacedBy: nodeReference.nullable() }),
  z.strictObject({ kind: z.literal('set-admission'), admission: z.enum(ADMISSION_MODES) }),
  z.strictObject({
    kind: z.literal('set-quorum'),
    command: z.string().max(32),
    quorum: z.int().min(0).max(1_000).nullable(),
  }),
]);

export const contract = {
  api: {
    'approvals.all-dependants': {
      ...dependantsMethod,
      summary: "What depends on an operator's or a node's rights, from all features.",
    },
    'approvals.preview': {
      summary: 'Run the checks of a high-risk command without requesting it.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: previewed,
      output: z.custom<Preview>(),
    },
    'approvals.losses': {
      summary: 'List what a call would lose, without making it. Fails if you may not make the call.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        method: z.string().min(1).max(64),
        input: z.record(z.string(), z.unknown()).default({}),
      }),
      output: z.object({ losses: z.array(z.object({ id: z.string(), text: z.string() })).readonly() }),
    },
    'approvals.request': {
      summary: 'Request an operation that a feature declares.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'run the operation {name}',
      input: operation,
      output: z.strictObject({ request: text }),
    },
    'approvals.request-permit': {
      summary:
        "Request an approval that replaces an admin's key for a refused call. Then repeat the call with the header `robonet-session: permit:TICKET`.",
      role: 'local',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: "have a command approved that needs an admin's key",
      input: z.strictObject({
        ticket: z.string().max(64).describe("from `lacking` in the refused call's error"),
        further: rights.default([]).describe('other rights that the command will need'),
      }),
      output: z.strictObject({ request: text }),
    },
    'approvals.entry': {
      summary: "A request's log entry in base64url, for an admin to sign.",
      role: 'admin',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ request: requestNumber }),
      output: z.strictObject({
        entry: text,
        transaction: text.optional().describe('the store transaction that it names'),
      }),
    },
    'approvals.endorse': {
      summary: "Submit an admin's signed confirmation or cancellation.",
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'confirm or cancel a request',
      input: z.strictObject({
        endorsement: z.string().max(400),
        denial: z
          .strictObject({ request: requestNumber, reason: approvalReason })
          .optional()
          .describe('makes a cancellation a denial, of which the requester is told'),
      }),
      output: z.null(),
    },
    'approvals.denials': {
      summary: 'Your requests that were denied within the last day, the latest first.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.custom<readonly CommandView[]>(),
    },
    'approvals.cancel': {
      summary: 'Cancel a request that this node issued.',
      role: 'local',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'own-node',
      timeline: 'cancel the request {request}',
      input: z.strictObject({ request: requestNumber }),
      output: z.null(),
    },
    'approvals.operators': {
      summary: 'The operators of the mesh.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.array(operator).readonly(),
    },
    'approvals.add-operator': {
      summary: 'Add an operator.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'add the operator {name}',
      input: operator,
      output: z.custom<Ordered<unknown>>(),
    },
    'approvals.revoke-operator': {
      summary: 'Revoke an operator.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'revoke the operator {name}',
      input: operator,
      output: z.custom<Ordered<unknown>>(),
    },
    drill: {
      summary: 'Run a high-risk command that changes nothing.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'run a drill',
      input: z.strictObject({
        nodes: z.array(nodeReference).min(1).max(APPROVAL_LIMITS.targetsMax),
        reason: approvalReason.default(''),
      }),
      output: z.custom<Ordered<null>>(),
    },
    'set-admission': {
      summary: 'Set who may join.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'set the admission to {admission}',
      input: z.strictObject({ admission: z.enum(ADMISSION_MODES) }),
      output: z.custom<Ordered<null>>(),
    },
    'set-quorum': {
      summary: 'Set how many voters must approve a command.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'set the quorum of {command}',
      input: z.strictObject({ command: z.string().min(1).max(32), quorum: z.int().min(0).max(1_000).nullable() }),
      output: z.custom<Ordered<null>>(),
    },
    answer: {
      summary: 'Approve or deny a waiting request at this node.',
      role: 'local',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'answer the request {request}',
      input: z.strictObject({ request: requestNumber, approves: z.boolean(), reason: approvalReason.default('') }),
      output: z.custom<CommandView>(),
    },
    policy: {
      summary: 'The admission mode and the quorum of each command.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.custom<PolicyView>(),
    },
    request: {
      summary: 'The state of one request.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ request: requestNumber }),
      output: z.custom<CommandView>(),
    },
    log: {
      summary:
        'The signed mesh log, as base64url entries. A last entry holds the keys of encrypted requests, except for a viewer.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.array(text),
    },
  },
  events: {
    COMMAND_PENDING: 'a high-risk command is running, or waits for approval, a node or another command',
    REQUEST_DENIED: 'a request of yours was denied within the last day',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    approvals: typeof contract;
  }
}
