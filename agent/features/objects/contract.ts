import * as z from 'zod';
import type { Contract } from '#agent/platform/contract.ts';
import { errors } from './errors.ts';
import { OBJECT_LIMITS as LIMITS } from './limits.ts';

const prefix = z
  .string()
  .refine((text) => Buffer.byteLength(text) <= LIMITS.nameBytesMax, { error: `expected at most ${LIMITS.nameBytesMax} bytes` })
  .refine((text) => !/[\p{Cc}\p{Cs}]/u.test(text), { error: 'it contains a control character, such as a line break' });
export const objectName = prefix.min(1);
const version = z.string().regex(/^[0-9a-f]{32}$/, 'expected a version as `robonet store versions` shows it');
const metadata = z.record(z.string(), z.string());
const flag = z.boolean().default(false);
const count = z.int().min(0);

export const objectInfo = z.strictObject({
  name: z.string(),
  version: z.string().describe('unique, and the same on every node'),
  size: count,
  etag: z.string().describe('as in S3: the MD5 of the content, or of its parts followed by their number'),
  storedAt: z.number().describe('milliseconds since 1970'),
  storedBy: z.string().describe('the node that accepted the write'),
  metadata,
  deleted: z.boolean().describe('this version records a deletion'),
  conflictOf: z.string().nullable().describe('the name under which this content lost a conflict'),
  copies: count.describe('reachable copies of its least replicated part'),
  copiesWanted: count,
});
export type ObjectInfo = z.infer<typeof objectInfo>;

export const listing = z.strictObject({
  objects: z.array(objectInfo),
  folders: z.array(z.string()).describe('common prefixes, if a delimiter was given'),
  next: z.string().nullable().describe('pass it as `after` for the next page'),
});
export type Listing = z.infer<typeof listing>;

export const location = z.strictObject({
  object: objectInfo,
  holders: z.array(z.strictObject({ aid: z.string(), name: z.string(), bytes: count.describe('of this object') })).describe('most bytes first'),
  unreachable: z.array(z.string()).describe('nodes that could not be asked'),
});
export type Location = z.infer<typeof location>;

const putInput = z.strictObject({ name: objectName, metadata: metadata.default({}), acceptRisk: flag.describe('accept a single copy') });
const listInput = z.strictObject({
  prefix: prefix.default(''),
  after: z.string().default(''),
  delimiter: prefix.default(''),
  limit: z.int().min(1).max(LIMITS.pageEntriesMax).default(LIMITS.pageEntriesMax),
});
const reference = z.strictObject({ name: objectName, version: version.optional() });

export const contract = {
  errors,
  api: {
    'objects.put': { summary: 'Store the request body under a name.', role: 'user', risk: 'write', input: putInput, output: objectInfo },
    'objects.get': {
      summary: 'Stream an object, or a range of it.',
      role: 'user',
      risk: 'read',
      input: reference.extend({ offset: count.default(0), length: count.optional() }),
      output: z.custom<Uint8Array>(),
      streams: 'bytes',
    },
    'objects.stat': {
      summary: 'Describe an object; null if it does not exist.',
      role: 'viewer',
      risk: 'read',
      input: reference,
      output: objectInfo.nullable(),
    },
    'objects.list': { summary: 'One page of the objects under a prefix, by name.', role: 'viewer', risk: 'read', input: listInput, output: listing },
    'objects.where': { summary: 'Ask the nodes which of them hold an object.', role: 'viewer', risk: 'read', input: reference, output: location },
    'objects.remove': {
      summary: 'Delete an object. Its versions stay for the retention period, unless they are purged.',
      role: 'user',
      risk: 'write',
      input: z.strictObject({ name: objectName, purge: flag, acceptRisk: flag }),
      output: z.strictObject({ removed: z.boolean() }),
    },
    'objects.watch': {
      summary: 'Stream each new version under a prefix. With `since`, retained versions stored at or after that time come first.',
      role: 'viewer',
      risk: 'read',
      input: z.strictObject({ prefix: prefix.default(''), since: z.number().optional() }),
      output: objectInfo,
      streams: 'items',
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract.ts' {
  interface Contracts {
    objects: typeof contract;
  }
}
