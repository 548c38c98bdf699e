import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { dependantsMethod } from '#agent/platform/authority/dependants.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { revertNodeMethod } from '#agent/platform/contract/revert.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { parseBytes } from '#core/terminal/size.ts';
import { metadata, count, objectInfo } from './public/object-info.ts';
import { errors } from './public/errors.ts';
import { OBJECT_LIMITS as LIMITS } from './public/limits.ts';
import { DISK_STATES, shortage, REQUESTS } from './engine/protocol.ts';

const prefix = z
  .string()
  .refine((text) => Buffer.byteLength(text) <= LIMITS.nameBytesMax, {
    error: `expected at most ${LIMITS.nameBytesMax} bytes`,
  })
  .refine((text) => !/[\p{Cc}\p{Cs}]/u.test(text), { error: 'it contains a control character, such as a line break' });
export const objectName = prefix.min(1);
const version = z.string().regex(/^[0-9a-f]{32}$/, 'expected a version as `robonet store versions` shows it');
const flag = z.boolean().default(false);

/** What S3 clients have set on a version, and a restore keeps. Its ACL is left out, so that a restore publishes nothing. */
export const keptAttributes = z.object({
  tags: z
    .array(z.tuple([z.string().max(128), z.string().max(256)]))
    .max(10)
    .optional(),
  checksum: z
    .object({
      algorithm: z.string().regex(/^[\w-]{1,16}$/),
      isComposite: z.boolean(),
      value: z.string().regex(/^[\w+/=-]{0,128}$/),
    })
    .optional()
    .describe('stored as given; only the S3 endpoint verifies it'),
  partSizes: z
    .array(z.tuple([count, count.max(LIMITS.partsMax)]))
    .max(256)
    .optional()
    .describe('runs of parts of one size'),
  partChecksums: z
    .array(z.string().regex(/^[\w+/=-]{0,128}$/))
    .max(256)
    .optional(),
});
export type KeptAttributes = z.infer<typeof keptAttributes>;

export const listing = z.strictObject({
  objects: z.array(objectInfo),
  folders: z.array(z.string()).describe('common prefixes, if a delimiter was given'),
  next: z.string().nullable().describe('pass it as `after` for the next page'),
});
export type Listing = z.infer<typeof listing>;

export const location = z.strictObject({
  object: objectInfo,
  holders: z
    .array(z.strictObject({ aid: z.string(), name: z.string(), bytes: count.describe('of this object') }))
    .describe('most bytes first'),
  unreachable: z.array(z.string()).describe('nodes that could not be asked'),
});
export type Location = z.infer<typeof location>;

const nodeStatus = z.strictObject({
  aid: z.string(),
  name: z.string(),
  state: z.enum([...DISK_STATES, 'draining', 'offline']),
  hasKey: z.boolean(),
  disk: z.string(),
  complete: z.boolean().describe('false while it rebuilds its index'),
  usedBytes: count,
  unreferencedBytes: count.describe('the part of usedBytes that no known object uses'),
  freeBytes: count.describe('that the store may still use'),
  shortage: shortage.optional().describe('present if the node is full'),
  writtenTodayBytes: count,
  dailyBytesMax: count.nullable(),
  damaged: count.describe('damaged copies found on this disk so far'),
  damagedAt: z.number().nullable(),
});
export type NodeStatus = z.infer<typeof nodeStatus>;

const usage = z.strictObject({
  versions: count,
  bytes: count.describe('of one copy; equal content is stored once but counted each time'),
});

export const storeStatus = z.strictObject({
  complete: z.boolean().describe('false while this node rebuilds its index; the counts are then too low'),
  oldVersions: usage.describe('replaced and deleted versions within their retention'),
  purged: usage.describe('purged versions within their grace period'),
  uploads: usage.describe('unfinished uploads'),
  objects: count,
  bytes: count,
  copiesWanted: count,
  copiesNow: count.describe('that a write would get'),
  degraded: count.describe('versions with fewer copies than wanted'),
  unavailable: count.describe('versions with a part that no reachable node holds'),
  pendingBytes: count.describe('that repair and rebalancing still have to copy'),
  settled: z.boolean().describe('no chunk has to move'),
  waitingFor: z.array(z.string()).describe('absent nodes whose grace time delays repair'),
  conflicts: count,
  nodes: z.array(nodeStatus).describe('empty until the first write'),
});
export type StoreStatus = z.infer<typeof storeStatus>;

export const scrubReport = z.strictObject({
  done: z.boolean(),
  checkedBytes: count,
  damaged: z.array(z.strictObject({ node: z.string(), disk: z.string(), copies: count })),
  unavailable: z.array(z.string()).describe('names with a version that has no intact, reachable copy'),
  onlyOldVersions: z
    .array(z.string())
    .optional()
    .describe('those of them that have lost only replaced or deleted versions'),
  unlisted: count.optional().describe('how many further names have such a version'),
  skipped: z.array(z.string()).describe('nodes that could not be checked'),
});
export type ScrubReport = z.infer<typeof scrubReport>;

export const purgedVersion = z.strictObject({
  object: objectInfo,
  purgedAt: z.number(),
  purgedBy: z.string(),
  isRestored: z.boolean().optional().describe('the current version has the same content'),
});

const freeRequest = z.strictObject({
  what: z.enum(['old-versions', 'purged', 'uploads']),
  name: prefix.default('').describe('an object or folder; empty for the whole store'),
  isRecursive: z.boolean().default(true),
  dryRun: flag,
  reason: z.string().optional(),
});
export type FreeRequest = z.output<typeof freeRequest>;
const freeResult = z.strictObject({
  versions: count,
  bytes: count,
  request: z.string().nullable().describe('to be approved; null if nothing is needed'),
});
export type FreeResult = z.infer<typeof freeResult>;

export const retentionPolicy = z.strictObject({
  keepMs: count.describe('for names in no listed folder'),
  purgeGraceMs: count,
  folders: z.array(z.strictObject({ folder: z.string(), keepMs: count })),
  freedAt: count.optional().describe('when versions in any folder were last freed before their time; 0 if never'),
});

export const moveRequest = z.strictObject({
  path: z.string().startsWith('/').nullable().describe('null for the system disk'),
  replace: flag,
});
export const movePlan = z.strictObject({
  from: z.string().nullable().describe('null if that disk is missing'),
  to: z.string(),
  bytes: count,
  isWritable: z.boolean().describe('for the agent, as it runs now'),
});
export type MovePlan = z.infer<typeof movePlan>;
export const diskStatus = z.strictObject({
  path: z.string().nullable().describe('of the data disk; null if none is chosen'),
  problem: z.string().nullable().describe('why the store cannot use it'),
});
export const rebuildStatus = z.strictObject({
  complete: z.boolean(),
  objects: count,
  waitingFor: z.array(z.string()).describe('unreachable nodes'),
});

const duration = z
  .string()
  .refine((text) => parseDuration(text).kind === 'value', { error: 'expected a duration such as 90s or 30d' });
const bytes = z
  .string()
  .refine((text) => parseBytes(text).kind === 'value', { error: 'expected a size such as 500M or 20G' });
export const settings = z.object({
  copies: z.int().min(1).max(9).default(3).describe('nodes that hold each chunk'),
  nodes: z.int().min(3).max(256).default(16).describe('3 to 256 nodes that keep data; the other members are gateways'),
  grace: duration.default('30s').describe('how long a node may be absent before its chunks are copied elsewhere'),
  keep: duration.default('30d').describe('how long replaced and deleted versions can be restored'),
  purge_grace: duration
    .default('30d')
    .describe("how long a version that was purged without the voters' approval can be restored"),
  capacity: bytes.optional().describe("the most that the store keeps on a node; by default the disk's size"),
  daily_writes: bytes
    .optional()
    .describe('chunk bytes that a node writes per day; by default 16G on SD cards and eMMC, otherwise unlimited'),
});

const secret = z.string().regex(/^[0-9a-f]{64}$/);
const part = z.strictObject({ number: z.int().min(1).max(LIMITS.partsMax), etag: z.string() });
const upload = z.strictObject({ name: objectName, upload: version, acceptRisk: flag });
const frames = { input: z.object({}), upload: 'bytes', output: 'bytes' } as const;
const putInput = z.strictObject({
  name: objectName,
  metadata: metadata.default({}),
  attributes: keptAttributes.optional(),
  acceptRisk: flag.describe('accept a single copy'),
});
const listInput = z.strictObject({
  prefix: prefix.default(''),
  after: z.string().default(''),
  delimiter: prefix.default(''),
  limit: z.int().min(1).max(LIMITS.pageEntriesMax).default(LIMITS.pageEntriesMax),
});
const reference = z.strictObject({ name: objectName, version: version.optional() });

export const contract = {
  errors,
  settings,
  events: {
    OBJECT_CONFLICT:
      'Two nodes changed the same stored object without knowing of each other. Both results are kept; see `robonet store conflicts`.',
    OBJECT_DAMAGED:
      'Stored data on a disk failed verification and is replaced from other nodes. If it happens again, replace the disk.',
    OBJECT_DISK:
      'A node takes no more stored data, because its disk is full or read-only or it has used its daily write budget.',
    OBJECT_DISK_MISSING:
      "The disk that holds a node's part of the store is not mounted. The node stores nothing until it is back.",
    OBJECT_INDEX:
      "A node's index of the store is incomplete. Until it is rebuilt, the node lists nothing and deletes nothing.",
    OBJECT_PURGED:
      'Stored versions were purged. Unless the voters approved freeing them, `robonet store purged` lists them and an admin can restore them.',
    OBJECT_RESTORED: 'Earlier or purged versions of stored objects were made current again.',
    OBJECT_KEY_ROTATED:
      'New data is encrypted with a new key, which a removed node does not have. Older data and backups keep their key.',
    OBJECT_REDUNDANCY:
      'Stored objects have fewer copies than wanted. Repair starts by itself when enough nodes are reachable.',
    OBJECT_KEY: "Only one node has the store's key. Without that node or the recovery key, nothing can be read.",
  },
  highRiskCommands: {
    'objects.free-unreferenced': {
      summary: 'Delete the chunk files that no known object uses.',
      risk: 'policy',
      input: z.object({}),
    },
  },
  rpc: {
    'objects.changes': {
      summary: "This node's state, and the records that it has learned of since a position.",
      ...REQUESTS.changes,
      touches: 'unprotected',
    },
    'objects.share-key': {
      summary: "The store's key, if the caller may start work.",
      access: 'read',
      touches: 'unprotected',
      reveals: { what: "the store's key" },
      input: z.object({ id: z.string() }),
      output: secret.nullable(),
    },
    'objects.rebuild-here': {
      summary: "Try to complete this node's index now.",
      access: 'work',
      touches: { ownNode: 'rebuild the index' },
      input: z.object({ acceptLoss: z.boolean(), dryRun: z.boolean() }),
      output: rebuildStatus,
    },
    'objects.join': {
      summary: "Fetch the store's keys now, and this new one.",
      access: 'work',
      touches: 'unprotected',
      input: z.object({ key: z.string().optional() }),
      output: z.null(),
    },
  },
  streams: {
    'objects.read': {
      summary: 'Requests that read chunks and records.',
      access: 'read',
      touches: 'unprotected',
      ...frames,
    },
    'objects.write': {
      summary: 'Requests that store and release chunks and records.',
      access: 'work',
      touches: 'unprotected',
      ...frames,
    },
    'objects.scrub-node': {
      summary: 'Verify the data on this node, with progress.',
      access: 'work',
      touches: 'unprotected',
      input: z.object({}),
      output: z.object({ checkedBytes: count, unavailable: z.array(z.string()) }),
    },
  },
  api: {
    'objects.put': {
      summary: 'Store the request body under a name.',
      role: 'user',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'store objects',
      isFrequent: true,
      upload: true,
      input: putInput,
      output: objectInfo,
    },
    'objects.attributes': {
      summary: 'The S3 tags, checksums and part sizes of those versions that have any.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ versions: z.array(version).max(LIMITS.pageEntriesMax) }),
      output: z.array(z.strictObject({ version, attributes: keptAttributes })),
    },
    'objects.get': {
      summary: 'Stream an object, or a range of it.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: reference.extend({ offset: count.default(0), length: count.optional() }),
      output: z.custom<Uint8Array>(),
      streams: 'bytes',
    },
    'objects.stat': {
      summary: 'Describe an object; null if it does not exist.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: reference,
      output: objectInfo.nullable(),
    },
    'objects.list': {
      summary: 'One page of the objects under a prefix, by name.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: listInput,
      output: listing,
    },
    'objects.where': {
      summary: 'Ask the nodes which of them hold an object.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: reference,
      output: location,
    },
    'objects.remove': {
      summary:
        'Delete an object. Its versions stay for the retention period. A purge hides them, and holders keep them until `objects.free` is approved.',
      role: 'user',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'delete objects',
      isFrequent: true,
      input: z.strictObject({ name: objectName, purge: flag, acceptRisk: flag }),
      output: z.strictObject({
        removed: z.boolean(),
        freeing: z
          .enum(['automatic', 'signed', 'unsigned'])
          .optional()
          .describe(
            'after a purge: this node is the sole voter and frees the space itself, or else whether an admin signed the call',
          ),
      }),
    },
    'objects.purged': {
      summary: 'Stream the purged versions under a prefix that this node still holds, by name and then newest first.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ prefix: prefix.default('') }),
      output: purgedVersion,
      streams: 'items',
    },
    'objects.free': {
      summary: 'Ask the voters to free old or purged versions for good, or free unfinished uploads at once.',
      role: 'user',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'free space in the store',
      input: freeRequest,
      output: freeResult,
    },
    'objects.retention': {
      summary: 'How long old versions are kept.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({}),
      output: retentionPolicy,
    },
    'objects.set-retention': {
      summary: "Ask the voters to set a top-level folder's retention; null returns it to the default.",
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'set the retention of a folder',
      input: z.strictObject({
        folder: objectName.max(64).regex(/^[^/]+$/),
        keepMs: count.nullable(),
        reason: z.string().optional(),
      }),
      output: z.strictObject({ request: z.string() }),
    },
    'objects.revert-node': revertNodeMethod,
    'objects.dependants': dependantsMethod,
    'objects.disk': {
      summary: "The disk that holds this node's part of the store.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({}),
      output: diskStatus,
    },
    'objects.plan-move': {
      summary: 'Check a move to another disk.',
      role: 'local',
      risk: 'read',
      touches: 'unprotected',
      input: moveRequest,
      output: movePlan,
    },
    'objects.rebuild': {
      summary:
        "Try to complete a node's index now, by default this node's. With `acceptLoss`, what was found counts as complete.",
      role: 'admin',
      risk: 'write',
      touches: { node: 'node', action: 'rebuild the index' },
      safeguard: 'own-node',
      timeline: 'rebuild the index of the store',
      input: z.strictObject({ node: nodeReference.optional(), acceptLoss: flag, dryRun: flag }),
      output: rebuildStatus,
    },
    'objects.watch': {
      summary:
        'Stream each new version under a prefix. With `since`, retained versions stored at or after that time come first.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ prefix: prefix.default(''), since: z.number().optional() }),
      output: objectInfo,
      streams: 'items',
    },
    'objects.versions': {
      summary: 'Stream the retained versions of a name, or of all names under a prefix, newest first.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ name: prefix, isPrefix: flag }),
      output: objectInfo,
      streams: 'items',
    },
    'objects.restore': {
      summary:
        'Make an earlier version the current one: by default the one before the last change. Only an admin can restore a purged one.',
      role: 'user',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'restore objects',
      isFrequent: true,
      input: reference.extend({ acceptRisk: flag, dryRun: flag }),
      output: z.strictObject({ from: objectInfo, object: objectInfo.nullable() }),
    },
    'objects.conflicts': {
      summary: 'The copies that were kept for the losers of conflicts.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({}),
      output: z.array(objectInfo),
    },
    'objects.status': {
      summary: 'Redundancy, repair and the state of each disk.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({}),
      output: storeStatus,
    },
    'objects.scrub': {
      summary: 'Verify every copy on every node, with progress.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'verify the store',
      input: z.strictObject({}),
      output: scrubReport,
      streams: 'items',
    },
    'objects.upload-begin': {
      summary: 'Begin a multipart upload, or resume the one with this id.',
      role: 'user',
      risk: 'write',
      touches: 'computed',
      safeguard: 'transient',
      timeline: 'upload objects in parts',
      isFrequent: true,
      input: upload.extend({ metadata }),
      output: z.array(part),
    },
    'objects.upload-part': {
      summary: 'Store the request body as a part.',
      role: 'user',
      risk: 'write',
      touches: 'computed',
      safeguard: 'transient',
      timeline: 'upload objects in parts',
      isFrequent: true,
      upload: true,
      input: upload.extend({ number: part.shape.number }),
      output: part,
    },
    'objects.upload-complete': {
      summary: 'Join the parts into the object.',
      role: 'user',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'store objects',
      isFrequent: true,
      input: upload.extend({ parts: z.array(part).min(1) }),
      output: objectInfo,
    },
    'objects.upload-abort': {
      summary: 'Delete the parts.',
      role: 'user',
      risk: 'write',
      touches: 'computed',
      safeguard: 'transient',
      timeline: 'abort uploads',
      isFrequent: true,
      input: upload,
      output: z.null(),
    },
    'objects.key': {
      summary: 'The recovery key, which decrypts the store and its backups.',
      role: 'admin',
      risk: 'read',
      touches: 'unprotected',
      reveals: { what: "the store's recovery key" },
      input: z.strictObject({}),
      output: secret,
    },
    'objects.data-keys': {
      summary: 'The keys that replaced the recovery key for new data, oldest first.',
      role: 'admin',
      risk: 'read',
      touches: 'unprotected',
      reveals: { what: "the store's data keys" },
      input: z.strictObject({}),
      output: z.array(secret),
    },
    'objects.import-key': {
      summary: 'Give this node the recovery key.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'own-node',
      timeline: 'import the recovery key',
      input: z.strictObject({ secret, dataKeys: z.array(secret).default([]) }),
      output: z.null(),
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    objects: typeof contract;
  }
}
