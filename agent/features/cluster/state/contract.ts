import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';

export const dismissed = z.object({ files: z.array(z.string()).describe('each as FEATURE/NAME') });

export const contract = {
  api: {
    'state.dismiss': {
      summary: 'Stop reporting the files that a node has lost. Deletes nothing.',
      role: 'admin',
      risk: 'write',
      touches: { node: 'node', action: 'dismiss the lost files' },
      safeguard: 'own-node',
      timeline: 'dismiss the report of lost files',
      input: z.strictObject({ node: nodeReference.optional(), dryRun: z.boolean().default(false) }),
      output: dismissed,
    },
  },
  rpc: {
    'state.dismiss-here': {
      summary: 'The same on this node.',
      access: 'work',
      touches: { ownNode: 'dismiss the lost files' },
      input: z.object({ dryRun: z.boolean() }),
      output: dismissed,
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    state: typeof contract;
  }
}
