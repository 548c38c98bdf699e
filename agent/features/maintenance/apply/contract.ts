/** What `robonet apply` needs from the nodes for packages and files. */
import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { errors } from './errors.ts';
import { digest, machineDifference, machineState } from './machine-state.ts';

export const contract = {
  errors,
  api: {
    'apply.compare': {
      summary: "How a node's packages and files differ from these.",
      role: 'admin',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference, ...machineState.shape }),
      output: machineDifference,
    },
  },
  rpc: {
    'apply.compare': {
      summary: 'How the packages and files here differ from these.',
      access: 'work',
      touches: 'unprotected',
      risk: 'read',
      input: machineState,
      output: machineDifference,
    },
  },
  highRiskCommands: {
    'apply.provide': {
      summary: 'Install the packages and write the files of an uploaded manifest.',
      risk: 'policy',
      input: z.object({ what: z.string().max(1_000), manifest: digest }),
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    apply: typeof contract;
  }
}
