/** What the members feature offers to clients and other features. */
import * as z from 'zod';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { dependantsMethod } from '#agent/platform/authority/dependants.ts';
import { acceptLosses, address, nodeReference, nothing } from '#agent/platform/contract/inputs.ts';
import { revertNodeMethod } from '#agent/platform/contract/revert.ts';
import { holdingSchema } from '#agent/platform/workloads/holdings.ts';
import { ADMISSION_MODES } from '#mesh/admission/roles.ts';
import type { TrustExplanation } from '#mesh/driver/mesh-commands.ts';
import type {
  AdmissionRequest,
  ClosedView,
  Invitation,
  InvitationShown,
  NodeView,
  Ordered,
} from '#mesh/node/state/views.ts';
import { errors, LOSES_ONLY_COPIES } from './public/errors.ts';
import { denyInput, fingerprint, inviteInput, revokeInvitationInput } from './public/admission-inputs.ts';

const peers = z.array(address).max(64).default([]);
const meshName = z.string().min(1).max(64);

const holdings = z.object({ holdings: z.array(holdingSchema).readonly() });

export const contract = {
  errors,
  events: {
    REMOTE_UNRESTRICTED: 'a remote device has a vote',
    REMOTE_UNENCRYPTED: 'remote devices can read the commands and apps of other nodes, until the update is finalized',
  },
  rpc: {
    'members.has-called': {
      summary: "Whether this node has called a remote device in an operation's name.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({ operation: z.string().max(100), device: z.string().max(100) }),
      output: z.boolean(),
    },
    'members.own-holdings': {
      summary: 'The workloads and data on this node.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: holdings,
    },
  },
  api: {
    'members.holdings': {
      summary: 'The workloads and data on a node. For one that does not respond, what the other members know.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        node: nodeReference,
        distrust: z.boolean().optional().describe('do not ask the node itself'),
      }),
      output: holdings,
    },
    'members.set-remote': {
      summary:
        'Mark a member as a remote device, or remove the mark. The operation `tasks.make-remote` drains it first.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      loses: LOSES_ONLY_COPIES,
      safeguard: 'approval',
      timeline: 'change whether {node} is a remote device',
      input: z.strictObject({ node: nodeReference, remote: z.boolean(), acceptLosses, dryRun: z.boolean().optional() }),
      output: z.object({ request: z.string().nullable() }),
    },
    'members.revert-node': { ...revertNodeMethod, safeguard: 'transient' },
    'members.dependants': dependantsMethod,
    init: {
      summary: 'Create a mesh.',
      role: 'local',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'own-node',
      timeline: 'create a mesh',
      input: z.strictObject({
        name: meshName,
        admission: z.enum(ADMISSION_MODES).default('approve'),
        trustProfile: z.enum(['lab', 'home', 'fleet']).default('home'),
        timing: z.enum(['lan', 'sdcard', 'adaptive']).optional(),
      }),
      output: z.custom<StatusAnswer>(),
    },
    join: {
      summary: 'Join a mesh.',
      role: 'local',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'own-node',
      timeline: 'join a mesh',
      input: z.discriminatedUnion('mode', [
        z.strictObject({ mode: z.literal('token'), token: z.string().min(8).max(4_096), peers }),
        z.strictObject({
          mode: z.literal('request'),
          mesh: z.string().min(1).max(64).nullable().default(null),
          expect: fingerprint.nullable().default(null),
          peers,
        }),
      ]),
      output: z.custom<StatusAnswer>(),
    },
    leave: {
      summary: 'Leave the mesh.',
      role: 'local',
      risk: 'write',
      touches: 'unprotected',
      loses: LOSES_ONLY_COPIES,
      safeguard: 'own-node',
      timeline: 'leave the mesh',
      input: z.strictObject({ votersLost: z.boolean().optional(), acceptLosses }),
      output: z.custom<StatusAnswer & { readonly unrecorded?: string }>(),
    },
    invite: {
      summary: 'Create an invitation.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      reveals: { what: 'an invitation' },
      safeguard: 'undo',
      timeline: 'create an invitation',
      input: inviteInput,
      output: z.custom<Invitation>(),
    },
    invitations: {
      summary: 'List invitations without their secrets.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.custom<readonly InvitationShown[]>(),
    },
    'revoke-invitation': {
      summary: 'Revoke an invitation.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'revoke an invitation',
      input: revokeInvitationInput,
      output: nothing,
    },
    approve: {
      summary: 'Admit a waiting machine.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      loses: LOSES_ONLY_COPIES,
      safeguard: 'undo',
      timeline: 'admit {fingerprint}',
      input: z.strictObject({ fingerprint, replaces: nodeReference.optional(), acceptLosses }),
      output: z.custom<AdmissionRequest>(),
    },
    deny: {
      summary: 'Refuse a waiting machine.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'refuse {fingerprint}',
      input: denyInput,
      output: z.custom<AdmissionRequest>(),
    },
    forget: {
      summary: 'Remove a member.',
      role: 'admin',
      risk: 'high',
      touches: 'computed',
      loses: LOSES_ONLY_COPIES,
      safeguard: 'approval',
      timeline: 'remove the member {node}',
      input: z.strictObject({ node: nodeReference, acceptLosses }),
      output: z.custom<Ordered<NodeView>>(),
    },
    close: {
      summary: 'Close an identity whose keys are lost.',
      role: 'admin',
      risk: 'high',
      touches: 'computed',
      loses: LOSES_ONLY_COPIES,
      safeguard: 'approval',
      timeline: 'close the identity of {node}',
      input: z.strictObject({ node: nodeReference, replacedBy: nodeReference.nullable().default(null), acceptLosses }),
      output: z.custom<Ordered<ClosedView>>(),
    },
    trust: {
      summary: 'Explain the trust score of a member.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference }),
      output: z.custom<TrustExplanation>(),
    },
    ping: {
      summary: 'Measure the round trip to a member.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference }),
      output: z.strictObject({ rttMs: z.number() }),
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    members: typeof contract;
  }
}
