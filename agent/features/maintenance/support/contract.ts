import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { SUPPORT_LIMITS } from './limits.ts';

const section = z.object({
  title: z.string().max(200),
  text: z.string().max(SUPPORT_LIMITS.sectionCharactersMax),
  isMissing: z.boolean().describe('`text` says why it could not be collected'),
});
export type Section = z.output<typeof section>;

const findings = z.array(
  z.object({ level: z.string(), subject: z.string(), text: z.string(), next: z.string().nullable() }),
);

export const contract = {
  api: {
    'support.check': {
      summary: 'What `doctor` finds on a node, without the checks that pass.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference }),
      output: findings,
    },
    'support.bundle': {
      summary:
        "The sections of a support bundle: the mesh's problems, and each node's checks and logs, without secrets.",
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ nodes: z.array(nodeReference).max(1_000).default([]) }),
      output: section,
      streams: 'items',
    },
  },
  rpc: {
    'support.check-here': {
      summary: 'What `doctor` finds on this node.',
      access: 'work',
      risk: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: findings,
    },
  },
  streams: {
    'support.sections': {
      summary: "This node's sections of a support bundle.",
      access: 'work',
      risk: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: section,
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    support: typeof contract;
  }
}
