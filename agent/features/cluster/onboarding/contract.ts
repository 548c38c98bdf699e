/** What the onboarding feature offers to clients and other features. */
import * as z from 'zod';
import { REPORT_CHARACTERS_MAX } from './public/limits.ts';
import { pcDisk } from './public/pc-disks.ts';
import { macAddress } from './public/pcs.ts';
import type { Stick } from './public/stick.ts';
import { activity, arch, hostKeyFingerprint, keyPair, roleView, wantedRole } from './public/assignment.ts';
import { SUBJECTS } from './reports/report.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference, nothing } from '#agent/platform/contract/inputs.ts';
import type { Releases } from './public/releases.ts';

const KEY_LINE = {
  touches: { admin: 'see the key line for new cards', excludesPermits: true },
  reveals: { what: 'the key line for new cards' },
  risk: 'read',
  output: z.object({ line: z.string() }),
} as const;

export const contract = {
  rpc: {
    'onboarding.activity': {
      summary: "This node's part in the colonize role.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: activity,
    },
    'onboarding.key': {
      summary: 'The SSH key of the colonize role, for a node that may hold the role.',
      access: 'site',
      touches: 'unprotected',
      reveals: { what: 'the SSH key of the colonize role' },
      input: z.object({}),
      output: keyPair.nullable(),
    },
    'onboarding.own-key-line': {
      ...KEY_LINE,
      summary: 'The key line for new cards, from a node that has the SSH key of the colonize role.',
      access: 'site',
      input: z.object({}),
    },
  },
  streams: {
    'onboarding.agent': {
      summary: 'A compressed agent.',
      access: 'site',
      touches: 'unprotected',
      risk: 'read',
      input: z.object({ arch }),
      output: 'bytes',
    },
  },
  api: {
    'onboarding.role': {
      summary: 'The colonize role of the mesh; null if it is off.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: roleView.nullable(),
    },
    'onboarding.set-role': {
      summary: 'Give a node the colonize role, or end the role with null.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'change the colonize role',
      input: z.strictObject({ role: wantedRole.nullable() }),
      output: z.object({ request: z.string() }),
    },
    'onboarding.key-line': {
      ...KEY_LINE,
      summary: 'The SSH key line with which a card proves that it is yours. Its comment is a secret.',
      role: 'admin',
      input: nothing,
    },
    'onboarding.confirm': {
      summary: 'Let the colonize role provision and confirm the machine with this SSH host key.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'confirm the machine with the host key {hostKey}',
      input: z.strictObject({ hostKey: hostKeyFingerprint.describe('its fingerprint from `onboarding.role`') }),
      output: z.object({ request: z.string() }),
    },
    'onboarding.install': {
      summary: 'Erase a disk of a PC that has started from the network, install roboNet on it, and admit the PC.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'change whether the PC {mac} is installed',
      input: z.strictObject({
        mac: macAddress,
        disk: pcDisk.shape.digest
          .nullable()
          .describe('its digest from `onboarding.role`; null withdraws the confirmation'),
      }),
      output: z.object({ request: z.string() }),
    },
    'onboarding.add-agent': {
      summary: 'Keep the request body as the gzipped agent for new machines of an architecture.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'own-node',
      timeline: 'keep an agent for {arch}',
      upload: true,
      input: z.strictObject({ arch }),
      output: z.null(),
    },
    report: {
      summary: 'Report a failed card or update to all members.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'report a failed card or update',
      input: z.strictObject({ about: z.enum(SUBJECTS), text: z.string().min(1).max(REPORT_CHARACTERS_MAX) }),
      output: z.strictObject({ heard: z.number().describe('nodes that recorded the event, including this one') }),
    },
    blink: {
      summary: 'Flash the LED of a node.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'flash the LED of {node}',
      input: z.strictObject({ node: nodeReference }),
      output: z.strictObject({ name: z.string(), signs: z.string().describe('the visible signal') }),
    },
  },
  events: {
    CARD_FAILED:
      'writing a card failed: the image is truncated or altered, or the card is too small or was removed. The event says which; write the card again',
    CARD_SILENT:
      'a card was written but its board has not appeared: the card is unused, in an unsupported machine or badly written, or the board has no network',
    UPDATE_REFUSED:
      'a node refused a release that is for another architecture, truncated or altered; nothing was changed',
    COLONIZE_BEGAN: 'this node watches the LAN and provisions the new machines that its policy allows',
    COLONIZE_FAILED: 'a new machine accepted the key of the colonize role, but provisioning it failed',
    KEY_LINE_EXPOSED: 'a node that knew the key line was removed, so new cards are not confirmed; replace the line',
    NEWCOMER_UNCONFIRMED: 'a new machine has not proved that it is yours; confirm it if it is',
    PC_INSTALLED: 'a PC has installed itself from the network, and was admitted',
    PC_INSTALL_FAILED: 'a PC could not install itself from the network, or has not joined afterwards',
    COLONIZE_ENDED: 'this node no longer provisions new machines: the role was disabled or its service exited',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    onboarding: typeof contract;
  }
  interface Provided {
    /**
     * `stick` returns the USB installer, or undefined unless this is a PC image that runs from USB and has no mesh.
     * Calling it may begin an installation.
     */
    onboarding: {
      stick(): Promise<Stick | undefined>;
      provideReleases(load: () => Promise<Releases>): void;
      /** Waits until `provideReleases` has been called. */
      releases(): Promise<Releases>;
    };
  }
}
