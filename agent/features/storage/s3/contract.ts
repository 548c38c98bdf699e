import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { dependantsMethod } from '#agent/platform/authority/dependants.ts';
import { endpointStatusSchema, listenSchema } from '#agent/platform/http/settings.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';
import { S3_LIMITS } from './public/limits.ts';

export const errors = defineErrors({
  s3KeyRefused: {
    code: 'RN-S3-001',
    title: 'the S3 key cannot be added or removed',
    why: 'Its name is taken or unknown, or the mesh has too many keys.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    ...inTerminal('`robonet store s3-key list` shows the keys.'),
    retry: 'never',
    exit: EXIT.badInput,
  },
});

const keyName = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]{0,31}$/, { error: 'expected at most 32 lowercase letters, digits and dashes' });
const bucketName = z.string().regex(/^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/, {
  error: 'expected 3 to 63 lowercase letters, digits, dots and dashes',
});
const dryRun = z.boolean().default(false);

export const keyView = z.object({
  name: z.string(),
  accessKeyId: z.string(),
  buckets: z.array(z.string()).describe('empty for all'),
  readOnly: z.boolean(),
  author: z.string(),
  createdAt: z.number(),
  ended: z.string().nullable().describe('why it is refused'),
});
export type KeyView = z.infer<typeof keyView>;

export const credentials = z.object({
  accessKeyId: z.string().regex(/^R[KN][\dA-F]{18}$/),
  secretAccessKey: z.string().regex(/^[\da-f]{40}$/),
});

export const access = endpointStatusSchema.extend({
  region: z.string(),
  accessKeyId: z.string(),
  secretAccessKey: z.string(),
});

export const contract = {
  errors,
  events: {
    S3_KEY_CHANGED: 'an S3 key was added or removed, or the S3 credentials were replaced',
    S3_CREDENTIALS_ENDED: 'somebody who was shown the S3 credentials has lost their rights; rotate them',
    S3_CREDENTIALS:
      'The S3 credentials derive from a key that a removed node had. They keep working until you rotate them.',
  },
  api: {
    's3.status': {
      summary: 'The S3 endpoint of this node.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({}),
      output: endpointStatusSchema.extend({
        ended: z.string().optional().describe('why the credentials are refused; `s3.enable` then replaces them'),
      }),
    },
    's3.enable': {
      summary:
        'Start or move the S3 endpoint, and return the credentials. Without `listen`, a running endpoint stays as it is.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      reveals: { what: 'the credentials of the S3 endpoint' },
      safeguard: 'undo',
      timeline: 'enable the S3 endpoint',
      input: z.strictObject({ listen: listenSchema.optional(), rotate: z.boolean().default(false) }),
      output: access,
    },
    's3.keys': {
      summary: 'The named S3 keys, without their secrets.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({}),
      output: z.array(keyView),
    },
    's3.add-key': {
      summary: 'Add a key for some buckets or for reading. Only this returns its secret; a dry run returns null.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      reveals: { what: 'the secret of the S3 key {name}' },
      safeguard: 'undo',
      timeline: 'add the S3 key {name}',
      input: z.strictObject({
        name: keyName,
        buckets: z.array(bucketName).max(S3_LIMITS.keyBucketsMax).default([]),
        readOnly: z.boolean().default(false),
        credentials: credentials.optional().describe('of a key from a backup'),
        dryRun,
      }),
      output: keyView.extend({ secretAccessKey: z.string() }).nullable(),
    },
    's3.remove-key': {
      summary: 'Remove a named key on all nodes.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'remove the S3 key {name}',
      input: z.strictObject({ name: keyName, dryRun }),
      output: keyView,
    },
    's3.dependants': dependantsMethod,
    's3.disable': {
      summary: 'Stop the S3 endpoint.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'own-node',
      timeline: 'disable the S3 endpoint',
      input: z.strictObject({}),
      output: endpointStatusSchema,
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    s3: typeof contract;
  }
}
