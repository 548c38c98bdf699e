/** What the voters feature offers to clients and other features. */
import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { REPAIR_REASON_CHARACTERS_MAX } from '#mesh/admission/repair-record.ts';
import type { NamedIdentity } from '#mesh/driver/mesh-commands.ts';
import type { FollowPlan, RepairPlan } from '#mesh/node/state/repair-views.ts';
import type { Ordered } from '#mesh/node/state/views.ts';
import { PAIRINGS_MAX, type SignedPairing, signedPairing } from './public/pairings.ts';
import { consent, type Follower, type Rejoining } from './public/rejoin.ts';

const plan = z
  .string()
  .max(8)
  .nullable()
  .default(null)
  .describe('the ID of the plan to perform; null only returns the plan');

export const contract = {
  api: {
    'add-voter': {
      summary: 'Give a member a vote.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'give {node} a vote',
      input: z.strictObject({ node: nodeReference, witness: z.boolean().default(false) }),
      output: z.custom<Ordered<NamedIdentity>>(),
    },
    'remove-voter': {
      summary: 'Remove a vote.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'remove the vote of {node}',
      input: z.strictObject({ node: nodeReference }),
      output: z.custom<Ordered<NamedIdentity>>(),
    },
    'repair-quorum': {
      summary: 'Plan or perform recovery from a lost quorum.',
      role: 'local',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'own-node',
      timeline: 'plan or perform a quorum repair',
      previewsWithout: 'plan',
      input: z.strictObject({ reason: z.string().max(REPAIR_REASON_CHARACTERS_MAX), plan }),
      output: z.custom<RepairPlan>(),
    },
    'follow-log': {
      summary: 'Adopt the log of a repaired node.',
      role: 'local',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'own-node',
      timeline: 'follow the log of {node}',
      previewsWithout: 'plan',
      input: z.strictObject({ node: nodeReference, plan }),
      output: z.custom<FollowPlan>(),
    },
    'voters.plan-rejoin': {
      summary: 'Ask each online node that has another log than this member what following it would change.',
      role: 'admin',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference }),
      output: z.custom<Rejoining>(),
    },
    'voters.rejoin': {
      summary:
        'Let those nodes follow. Each checks that an admin of its own log, or a device that one has paired, has signed its plan.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'let nodes follow the log of another',
      input: z.strictObject(consent.shape),
      output: z.object({ failures: z.array(z.string()).readonly() }),
    },
  },
  rpc: {
    'voters.plan-here': {
      summary: 'What following that member would change here; null if this node has its log.',
      access: 'work',
      risk: 'read',
      touches: 'unprotected',
      input: consent.pick({ leader: true }),
      output: z.custom<Pick<Follower, 'plan' | 'challenge'>>().nullable(),
    },
    'voters.follow-here': {
      summary: "Follow that member, with an admin's signature.",
      access: 'work',
      touches: 'unprotected',
      input: consent.extend({ pairings: z.array(signedPairing).max(PAIRINGS_MAX).default([]) }),
      output: z.null(),
    },
  },
  events: {
    NODE_REJOINED: 'an admin on another node let this node follow a repaired log',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    voters: typeof contract;
  }
  interface Provided {
    /**
     * `keepPairing` stores the signed pairing of an admin's browser. `key` is that browser's public key, in
     * hexadecimal.
     */
    voters: { keepPairing(key: string, pairing: SignedPairing): Promise<void> };
  }
}
