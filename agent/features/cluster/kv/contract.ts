import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { revertNodeMethod, revertReportSchema } from '#agent/platform/contract/revert.ts';
import { STORE_LIMITS } from '#mesh/store/limits.ts';
import { errors } from './errors.ts';

/** The longest key, in bytes. It leaves room for the feature's prefix within the store's limit. */
const KEY_BYTES_MAX = 500;

const prefix = z
  .string()
  .refine((text) => Buffer.byteLength(text) <= KEY_BYTES_MAX, { error: `expected at most ${KEY_BYTES_MAX} bytes` })
  .refine((text) => !/\p{Cc}/u.test(text), { error: 'it contains a control character, such as a line break' });
const key = prefix.min(1);
const revision = z.int().min(0);
const encoding = z.enum(['utf8', 'base64']);
const flag = z.boolean().default(false);

export const entry = z.strictObject({
  key: z.string(),
  value: z.string(),
  encoding: encoding.describe('`base64` if the value is not valid UTF-8'),
  revision: revision.describe('of the last write'),
  created: revision.describe('the revision that created the key'),
  expires: z.boolean().describe('written with a time to live'),
});
export const listing = z.strictObject({
  entries: z.array(entry),
  revision: revision.describe('of the store; pass it to `kv watch --after`'),
});
export const change = z.strictObject({
  key: z.string(),
  revision,
  entry: entry.nullable().describe('null for a deletion'),
  hasMore: z
    .literal(true)
    .optional()
    .describe('further changes of this revision follow, so do not resume after it yet'),
});
export const written = z.strictObject({ key: z.string(), revision });
export const deletion = z.strictObject({ deleted: z.int().describe('number of keys'), revision });

export const contract = {
  api: {
    'kv.put': {
      summary: 'Set a key, optionally only at a given revision or for a limited time.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'set kv values',
      isFrequent: true,
      isBatched: true,
      input: z
        .strictObject({
          key,
          value: z.string(),
          encoding: encoding.default('utf8'),
          ifRevision: revision.optional(),
          ttlMs: z.int().min(STORE_LIMITS.leaseMsMin).max(STORE_LIMITS.leaseMsMax).optional(),
          dryRun: flag,
        })
        .refine((input) => input.encoding === 'utf8' || z.base64().safeParse(input.value).success, {
          path: ['value'],
          error: 'expected base64',
        })
        .refine((input) => input.value.isWellFormed(), {
          path: ['value'],
          error: 'expected Unicode text; send other bytes as base64',
        }),
      output: written,
    },
    'kv.get': {
      summary: 'Read a key.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ key, local: flag }),
      output: entry,
    },
    'kv.list': {
      summary: 'List the keys under a prefix.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ prefix: prefix.default(''), local: flag }),
      output: listing,
    },
    'kv.delete': {
      summary: 'Delete a key, or all keys under a prefix.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'delete kv values',
      isFrequent: true,
      isBatched: true,
      input: z.strictObject({ key, prefix: flag, ifRevision: revision.optional(), dryRun: flag }),
      output: deletion,
    },
    'kv.revert-node': revertNodeMethod,
    'kv.undo': {
      ...revertNodeMethod,
      summary: "Revert one operator's changes of keys since a time.",
      timeline: "revert an operator's changes of kv values",
      input: z.strictObject({
        operator: z.string().min(1).max(100).describe('the name, also of a revoked operator'),
        sinceMs: z.int().min(0).describe('how far back'),
        dryRun: flag,
      }),
      output: revertReportSchema,
    },
    'kv.watch': {
      summary: 'Stream the changes under a prefix.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ prefix: prefix.default(''), after: revision.optional() }),
      output: change,
      streams: 'items',
    },
  },
  events: {
    KV_DELETED:
      'all kv keys under a prefix were deleted; `robonet kv undo` or `robonet sentinel undo` brings them back',
  },
  errors,
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    kv: typeof contract;
  }
}
