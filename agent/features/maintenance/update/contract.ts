/** What the update feature offers to clients and other features. */
import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { approvalReason, nodeReference, nothing } from '#agent/platform/contract/inputs.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import type { Ordered } from '#mesh/node/state/views.ts';
import type { OfferBy } from './install/offer.ts';
import {
  address,
  channel,
  DEFAULT_CRON,
  type Installation,
  installation,
  planned,
  source,
  updateStatus,
} from './public/schemas.ts';

const asking = { reason: approvalReason.optional(), dryRun: z.boolean().default(false) };
const byAdmin = {
  role: 'admin',
  risk: 'high',
  touches: { admin: 'decide on updates of roboNet' },
  safeguard: 'approval',
} as const;
const range = { digest: z.string().regex(/^[0-9a-f]{128}$/), offset: z.int().min(0) };

export const contract = {
  streams: {
    'update.download': {
      summary: 'The release that this node offers, or an agent of the approved rollout, from an offset.',
      access: 'read',
      forRemote: true,
      touches: 'unprotected',
      input: z.object(range),
      output: 'bytes',
    },
  },
  rpc: {
    'update.install-here': {
      summary: "Begin this node's turn in the approved rollout, or report on it.",
      access: 'work',
      touches: 'unprotected',
      input: z.object({ rollout: z.string().max(32) }),
      output: installation,
    },
  },
  api: {
    'update.status': {
      summary: "The address that the mesh follows, and each node's part in the latest rollout. It contacts no server.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: updateStatus,
    },
    'update.start': {
      summary: 'Install a published release on every node. A dry run reads and verifies its manifest.',
      ...byAdmin,
      timeline: 'install a release of roboNet',
      input: z.strictObject({
        source: source.optional().describe('by default the followed address, or that of this release'),
        build: z.string().max(64).optional().describe('refuse any other, such as one published after the dry run'),
        ...asking,
      }),
      output: planned.extend({
        version: z.string(),
        build: z.string(),
        nodes: z.array(z.string()).describe('the outdated ones'),
      }),
    },
    'update.cancel': {
      summary: 'Stop the rollout of a release.',
      ...byAdmin,
      timeline: 'cancel the update of roboNet',
      input: z.strictObject(asking),
      output: planned,
    },
    'update.follow': {
      summary: 'Look for new releases at an address, and install or report them.',
      ...byAdmin,
      timeline: 'change how roboNet is updated',
      input: z.strictObject({
        isOff: z.boolean().default(false),
        url: address.optional(),
        cron: channel.shape.cron.default(DEFAULT_CRON),
        timezone: channel.shape.timezone.default('UTC'),
        ...asking,
      }),
      output: planned,
    },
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
        none: 'It changes only a mesh of version 1, which has no admins, and would do it by itself within a day.',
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
      output: z.strictObject({ data: z.string().describe('base64') }),
    },
  },
  events: {
    MESH_UPGRADED: 'the mesh version was raised; older releases can no longer be installed',
    UPGRADE_REQUIRED: 'this agent cannot read the mesh log and has stopped applying it',
    RELEASE_AVAILABLE: 'the address that the mesh follows has a newer release',
    RELEASE_CHECK_FAILING:
      'the address that the mesh follows has never given a valid manifest, or none for most of a day',
    UPDATE_STOPPED: 'a release failed on one node, or two canaries went offline, so no further node installs it',
    UPDATE_RESTARTING: 'a node is offline while it restarts for a new release or for new packages',
    UPDATE_DELAYED:
      'a node cannot download a release, went offline in its step, has taken over an hour, or waits for an offline voter',
    UPDATE_SKIPPED: 'a node cannot install a release by itself, or the update was cancelled before its turn',
    UPDATE_DONE: 'a new agent release passed its health check',
    UPDATE_RETURNED: 'a new agent release failed to start or to reconnect, and was rolled back',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    update: typeof contract;
  }
  interface Provided {
    /** This node's step in the rollout of a release, as the `update.install` operation observes and advances it. */
    update: {
      readonly state: Installation | undefined;
      advance(signal: AbortSignal): Promise<void>;
      cancel(): void;
    };
  }
}
