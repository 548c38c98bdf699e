import * as z from 'zod';
import { fingerprint, text } from '#agent/platform/documents/shared.ts';
import { TASK_LIMITS } from '#agent/features/work/tasks/public/limits.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { address, nothing, requestNumber } from '#agent/platform/contract/inputs.ts';
import type { AskedView, FederationView, SiteView } from '#mesh/driver/federation.ts';
import { JOB_NAME } from '#mesh/federation/message.ts';
import { FEDERATION_LIMITS } from '#mesh/federation/limits.ts';
import type { Ordered } from '#mesh/node/state/views.ts';

/** A request to another mesh, with its result as text. */
export type AskedAnswer = Omit<AskedView, 'result'> & {
  readonly result: string | null;
  /**
   * The exit code, standard error and count of omitted output bytes of a finished command, whose standard output is
   * `result`. Otherwise null.
   */
  readonly command: { readonly exitCode: number; readonly stderr: string; readonly moreBytes: number } | null;
};

/** The federation status that the API returns. */
export type FederationAnswer = Omit<FederationView, 'asked'> & { readonly asked: readonly AskedAnswer[] };

export const contract = {
  api: {
    federation: {
      summary: 'List federated meshes and requests to them.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.custom<FederationAnswer>(),
    },
    'federation-card': {
      summary: 'Create the card that identifies this mesh to another.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'create a federation card',
      input: z.strictObject({ doors: z.array(address).max(FEDERATION_LIMITS.endpointsMax) }),
      output: z.strictObject({ card: text, fingerprint }),
    },
    'federation-read': {
      summary: 'Decode the card or fingerprint of another mesh.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ site: z.string().min(1).max(1_024) }),
      output: z.custom<Pick<SiteView, 'aid' | 'fingerprint' | 'name' | 'doors'>>(),
    },
    'federation-add': {
      summary: 'Federate with a mesh, or change its rights.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'federate with a mesh',
      input: z.strictObject({
        aid: z.string().length(55),
        name: z.string().min(1).max(FEDERATION_LIMITS.nameBytesMax),
        doors: z.array(address).max(FEDERATION_LIMITS.endpointsMax),
        exports: z.array(z.string().regex(JOB_NAME)).max(FEDERATION_LIMITS.exportsMax),
      }),
      output: z.custom<Ordered<null>>(),
    },
    'federation-remove': {
      summary: 'End a federation.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'end the federation with {site}',
      input: z.strictObject({ site: z.string().min(1).max(64) }),
      output: z.custom<Ordered<null>>(),
    },
    'federation-run': {
      summary: 'Send a job to another mesh.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'send jobs to other meshes',
      isFrequent: true,
      input: z.strictObject({
        site: z.string().min(1).max(64),
        job: z.string().regex(JOB_NAME),
        command: z.array(z.string()).max(TASK_LIMITS.wordsMax).default([]),
      }),
      output: z.strictObject({ id: text.describe('for `federation-result`') }),
    },
    'federation-result': {
      summary: 'The result of a job sent to another mesh.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ request: requestNumber }),
      output: z.custom<AskedAnswer>(),
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    federation: typeof contract;
  }
}
