/** What the update feature offers to clients and other features. */
import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import type { Ordered } from '#mesh/node/state/views.ts';
import type { OfferBy } from './offer.ts';

const range = { digest: z.string().regex(/^[0-9a-f]{128}$/), offset: z.int().min(0) };

export const contract = {
  streams: {
    'update.download': {
      summary: 'The release that this node offers, from an offset.',
      access: 'read',
      forRemote: true,
      touches: 'unprotected',
      input: z.object(range),
      output: 'bytes',
    },
  },
  api: {
    'update.download': {
      summary: 'Stream a release from a member.',
      role: 'admin',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference, ...range }),
      output: z.custom<Uint8Array>(),
      streams: 'bytes',
    },
    'push-agent': {
      summary: 'Upgrade members one at a time.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'upgrade agents',
      input: z.strictObject({
        nodes: z.array(nodeReference).min(1).max(APPROVAL_LIMITS.targetsMax),
        release: z.strictObject({ version: z.string().min(1).max(64), build: z.string().min(1).max(64) }),
      }),
      output: z.custom<Ordered<null>>(),
    },
    'update.finalize': {
      summary: 'Raise the mesh version, which ends the rollback window.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: {
        none: 'It changes only a mesh of release 0.1, which has no admins, and would do it by itself within a day.',
      },
      timeline: 'raise the mesh version',
      input: z.strictObject({ dryRun: z.boolean().default(false) }),
      output: z.object({ from: z.int(), to: z.int() }),
    },
    releases: {
      summary: 'List the releases that members offer.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ arch: z.string().max(16) }),
      output: z.custom<readonly OfferBy[]>(),
    },
    'release-read': {
      summary: 'Read part of a release, as base64.',
      role: 'admin',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        node: nodeReference,
        digest: z.string().regex(/^[0-9a-f]{128}$/),
        offset: z.int().min(0),
      }),
      output: z.custom<{ readonly data: string }>(),
    },
  },
  events: {
    MESH_UPGRADED: 'the mesh version was raised; older releases can no longer be installed',
    UPGRADE_REQUIRED: 'this agent cannot read the mesh log and has stopped applying it',
    UPDATE_DONE: 'a new agent release passed its health check',
    UPDATE_RETURNED: 'a new agent release failed to start or to reconnect, and was rolled back',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    update: typeof contract;
  }
}
