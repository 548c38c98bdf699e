import * as z from 'zod';
import { envelope } from '#agent/lib/secrets/schemas.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { errors } from './model/errors.ts';
import { NETWORK_LIMITS } from './model/limits.ts';
import { change, networkState, nodeNetwork, trial } from './model/schemas.ts';

const nodes = z.array(nodeReference).max(NETWORK_LIMITS.nodesMax);

export const contract = {
  errors,
  events: {
    FIXED_ADDRESS_DROPPED: 'a node started on another network than that of its fixed address, and returned to DHCP',
    NETWORK_RECOVERED: 'a node lost its network, and got it back by reconnecting or restarting its network service',
    NETWORK_PROFILE_RESTORED: "a node's network settings were empty or damaged, and it restored the last working ones",
  },
  api: {
    'network.list': {
      summary: 'The addresses and Wi-Fi networks of these nodes, or of all.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ nodes: nodes.default([]) }),
      output: z.array(nodeNetwork),
    },
    'network.check': {
      summary: 'Fails if the node would refuse this change, for example because the address is in use.',
      role: 'admin',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference, change }),
      output: z.null(),
    },
    'network.change': {
      summary: 'Start an operation that sets an address or a Wi-Fi network. A node that is cut off reverts it.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'approval',
      timeline: 'change network settings',
      input: z.strictObject({
        nodes: z.union([z.literal('all'), nodes.min(1)]),
        change,
        password: z.string().max(128).optional().describe('of the Wi-Fi network; it is encrypted for those nodes'),
        dryRun: z.boolean().default(false),
      }),
      output: z.object({
        steps: z.array(z.string()),
        skipped: z.array(z.string()),
        warnings: z.array(z.string()),
        operation: z.string().nullable().describe('the id for `operations.follow`; null in a dry run'),
      }),
    },
  },
  rpc: {
    'network.describe': {
      summary: "This node's addresses and Wi-Fi networks.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: networkState,
    },
    'network.check-here': {
      summary: 'Make the checks that precede a change on this node.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({ change }),
      output: z.null(),
    },
    'network.last-trial': {
      summary: "The state of this node's last change.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: trial.nullable(),
    },
    'network.try': {
      summary: 'Apply a change on this node, and revert it unless the network still works.',
      access: 'work',
      touches: 'computed',
      input: z.object({ node: z.string(), id: trial.shape.id, change, password: envelope.optional() }),
      output: z.null(),
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    network: typeof contract;
  }
}
