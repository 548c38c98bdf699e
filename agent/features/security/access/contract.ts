import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import type { NamedIdentity } from '#mesh/driver/mesh-commands.ts';
import type { Ordered } from '#mesh/node/state/views.ts';
import { GRANTS, RIGHTS_POLICIES } from '#mesh/wire/access-names.ts';

export const contract = {
  api: {
    'access.verify': {
      summary: 'Record that the owner vouches for a member.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'verify {node}',
      input: z.strictObject({ node: nodeReference, dryRun: z.boolean().optional() }),
      output: z.custom<NamedIdentity>(),
    },
    'access.allow': {
      summary: 'Replace the list of sensitive data that a member may receive whatever its trust.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'change the sensitive data that {node} may receive',
      input: z.strictObject({ node: nodeReference, grants: z.array(z.enum(GRANTS)).max(GRANTS.length) }),
      output: z.custom<Ordered<null>>(),
    },
    'access.policy': {
      summary: 'Choose whether admission gives rights.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'change the rights that admission gives',
      input: z.strictObject({ rights: z.enum(RIGHTS_POLICIES) }),
      output: z.custom<Ordered<null>>(),
    },
  },
  events: {
    MEMBER_VERIFIED: 'the owner verified a member; it may start work on other nodes',
    MEMBER_REMOTE: 'an admin marked a member as a remote device, or removed that mark',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    access: typeof contract;
  }
}
