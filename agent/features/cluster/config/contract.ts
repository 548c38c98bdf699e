import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference, nothing } from '#agent/platform/contract/inputs.ts';
import { key, layer, value, changeView, delivery, changeRequest } from './public/schemas.ts';
import { errors } from './public/errors.ts';
import { nodeEdit } from '#agent/platform/inventory/node-edit.ts';

const settingView = z.object({
  key: z.string(),
  value,
  source: layer,
  layers: z.array(z.object({ layer, value, version: z.int().nullable() })).describe('lowest precedence first'),
  conflict: z.string().nullable(),
});
export type SettingView = z.infer<typeof settingView>;

export const settingsView = z.object({
  description: z.string().nullable(),
  nodes: z.array(z.object({ node: z.string(), settings: z.array(settingView) })),
  unreachable: z.array(z.string()),
});
export type ChangeRequest = z.output<typeof changeRequest>;

const formerNode = z.object({
  name: z.string(),
  wasVoter: z.boolean(),
  dataDisk: z.string().optional().describe("the start of its data disk's UUID, or `mounted`"),
  settings: z.record(z.string(), value).optional().describe('by key, what `node restore` sets'),
  mayBeRunning: z.boolean(),
});

export const contract = {
  errors,
  api: {
    'config.get': {
      summary: 'Settings in effect with their layers: one key on all nodes, or all keys on one node.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ key: key.optional(), node: nodeReference.optional() }),
      output: settingsView,
    },
    'config.history': {
      summary: 'Changes, newest first.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ version: z.int().optional() }),
      output: z.array(changeView),
    },
    'config.change': {
      summary: 'Validate a change and request its approval. `change` is null if nothing would change.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'change settings',
      input: changeRequest,
      output: z.object({
        change: changeView.nullable(),
        request: z.string().nullable(),
        digest: z.string().optional().describe('of what it does, for the signature of an operation'),
        nodes: z.array(nodeEdit).readonly().optional().describe('in a dry run, the input of `status.difference`'),
      }),
    },
    'config.await': {
      summary: 'Wait until the online nodes have processed a change.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ version: z.int() }),
      output: delivery,
    },
    'config.reflashed': {
      summary: 'Members and waiting machines whose hardware had another identity before, or that succeed a closed one.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.array(z.object({ aid: z.string(), formerAid: z.string(), former: formerNode.optional() })),
    },
  },
  rpc: {
    'members.lend-keys': {
      summary: 'The keys with which a remote device decrypts a value of the store, if it may read that value.',
      access: 'member',
      forRemote: true,
      touches: 'unprotected',
      input: z.object({ key: z.string().max(512), revision: z.int(), caller: z.string().max(100).optional() }),
      output: z.object({ keys: z.instanceof(Uint8Array) }),
    },
    'config.describe': {
      summary: 'The settings in effect here.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({ key: key.optional() }),
      output: z.array(settingView),
    },
    'config.local': {
      summary: 'What config.yaml and flags set here.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: z.record(z.string(), z.unknown()),
    },
    'config.sync': {
      summary: 'Apply all committed changes, and list the conflicts with one of them.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({ version: z.int() }),
      output: z.array(z.string()),
    },
    'config.absent-boards': {
      summary: 'The hardware that this node has seen under identities that are not online.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: z.array(
        z.object({
          aid: z.string(),
          name: z.string(),
          joinedAt: z.number(),
          labels: z.record(z.string(), z.string()),
          macs: z.array(z.string()),
          wasVoter: z.boolean().optional(),
          dataDisk: z.string().optional(),
        }),
      ),
    },
    'config.former-identity': {
      summary: "The identity that the caller's board had before, as far as this node knows.",
      access: 'member',
      forRemote: true,
      touches: 'unprotected',
      input: z.object({}),
      output: z.string().nullable(),
    },
    'config.dial-back': {
      summary: 'Whether the caller accepts a new connection on a port.',
      access: 'member',
      forRemote: true,
      touches: 'unprotected',
      risk: 'read',
      input: z.object({ port: z.int().min(1).max(65_535) }),
      output: z.boolean(),
    },
  },
  events: {
    CONFIG_APPLIED: 'this node has processed a change of the configuration',
    CONFIG_REVERTED: 'a node undid a staged change because it became unreachable or unhealthy',
    CONFIG_CONFLICT: "config.yaml and the mesh disagree about a setting; the file's value stays in effect",
    CONFIG_ROLLOUT: 'a staged change is waiting for nodes',
    BOARD_REFLASHED: 'a new machine seems to replace a former member; `robonet node restore` gives it that place',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    config: typeof contract;
  }
  interface Provided {
    config: {
      /**
       * Returns the labels that approved changes give the node, by key. A null value hides a label of the node's own
       * config.yaml.
       */
      labelsOf(node: string): ReadonlyMap<string, unknown>;
    };
  }
}
