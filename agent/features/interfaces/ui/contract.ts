/** The API that turns the mesh's own web page on and off, and pairs browsers with it. */
import * as z from 'zod';
import { publishedName } from '#agent/features/deploy/ingress/public/publish-spec.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nothing, requestNumber } from '#agent/platform/contract/inputs.ts';
import { DEVICE_ROLES } from './device-roles.ts';
import { errors } from './errors.ts';
import { serviceName } from '#agent/features/deploy/services/public/spec.ts';
import { dependantsMethod } from '#agent/platform/authority/dependants.ts';

const digest = z.string().regex(/^[\w-]{43}$/);
const key = z.string().regex(/^rnop1\.[\w-]{43}$/);
const role = z.enum(DEVICE_ROLES);
const dryRun = z.boolean().default(false);
const request = z.string().nullable().describe('to be approved; null if nothing is needed');

export const deviceView = z.strictObject({
  name: z.string(),
  key,
  role,
  pairedAt: z.number(),
  isSignedOut: z.boolean(),
  isConfirmed: z
    .boolean()
    .optional()
    .describe('false while a manager has only the fewer rights that it was paired with'),
  isRecoveryCode: z.boolean().optional().describe('its key is derived from a printed code'),
  pairedBy: z.string().optional().describe("an operator's public key in hexadecimal"),
});
export type DeviceView = z.infer<typeof deviceView>;

export const pairingId = digest.describe('the SHA-256 of the pairing code, in base64url');
export const pairingOffer = z.object({
  key,
  proof: digest.describe('the HMAC-SHA-256 of the key under the pairing code'),
});
export type PairingOffer = z.infer<typeof pairingOffer>;

export const contract = {
  errors,
  events: { PAGE_ACTION: 'a button was pressed in a paired browser' },
  api: {
    'ui.dependants': dependantsMethod,
    'ui.status': {
      summary: "The address of the mesh's web page, and the paired devices.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.object({
        url: z.string().nullable().describe('null while it is off'),
        devices: z.array(deviceView),
        reserved: z.array(z.string()).optional().describe('the apps that managers may not change'),
      }),
    },
    'ui.enable': {
      summary: "Serve the web page at NAME.local; by default under the mesh's name.",
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'enable the web page',
      input: z.strictObject({ name: publishedName.optional(), dryRun }),
      output: z.object({ name: z.string(), request }),
    },
    'ui.disable': {
      summary: 'Stop serving the web page. Its name stays reserved while devices are paired.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'disable the web page',
      input: z.strictObject({ dryRun }),
      output: z.object({ request }),
    },
    'ui.open-pairing': {
      summary: 'Let one browser offer its key. The offer gives it no rights.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'open a pairing',
      input: z.strictObject({ id: pairingId }),
      output: z.null(),
    },
    'ui.await-pairing': {
      summary: "Wait for a browser's offer, and close the pairing. The caller must check the proof.",
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'complete a pairing',
      input: z.strictObject({ id: pairingId }),
      output: pairingOffer,
    },
    'ui.add-device': {
      summary: "Let an operator's key sign in to the web page.",
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'add a device',
      input: z.strictObject({
        key,
        role,
        isConfirmed: z.boolean().default(true),
        isRecoveryCode: z.boolean().default(false),
      }),
      output: z.object({ request }),
    },
    'ui.reserve': {
      summary: 'Keep managers from changing an app, or let them again.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'change who may manage {name}',
      input: z.strictObject({ name: serviceName, isOff: z.boolean().default(false) }),
      output: z.object({ request }),
    },
    'ui.withdraw': {
      summary: "Cancel one of the caller's own requests, through any node.",
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'withdraw the request {request}',
      input: z.strictObject({ request: requestNumber }),
      output: z.null(),
    },
  },
  rpc: {
    'ui.withdraw-here': {
      summary: 'Cancel a request that this node made for the caller.',
      access: 'work',
      touches: 'computed',
      input: z.object({ request: requestNumber }),
      output: z.null(),
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    ui: typeof contract;
  }
}
