/** The requests that storage nodes send each other. */
import { id, type purge, record, type Pieces } from '#agent/features/storage/objects/public/sealed-record.ts';
import * as z from 'zod';
const count = z.int().min(0);
const flags = z.array(z.boolean());

/** A claim: a record id and the id of a chunk that it uses. A node keeps a chunk as long as a record claims it. */
const claim = z.tuple([id, id]);
export type Claim = [record: string, chunk: string];
export type Purge = z.infer<typeof purge>;

/**
 * The states of a storage node's disk. `full` and `budget` nodes keep their chunks but accept no more. The chunks of
 * `overfull` and `read-only` nodes are copied elsewhere.
 */
export const DISK_STATES = ['ok', 'full', 'overfull', 'budget', 'read-only'] as const;

/**
 * The states of a node's index. `rebuilding`: the node has the records of its journal, and waits for its peers.
 * `partial`: it had no undamaged journal.
 */
const INDEX_STATES = ['complete', 'rebuilding', 'partial'] as const;
export type IndexState = (typeof INDEX_STATES)[number];

/** Why a node is full. */
export const shortage = z.object({
  bytes: count.describe('what has to be freed before the node takes data again'),
  isAtCapacity: z.boolean().describe('the limit is the setting objects.capacity, not the disk'),
  otherBytes: count.describe('the other files on that disk'),
});

/** A storage node's status report. */
export const report = z.object({
  /** Changes when the node's database is created anew. */
  epoch: z.string(),
  state: z.enum(DISK_STATES).catch('full'),
  hasKey: z.boolean(),
  disk: z.string().max(300),
  capacityBytes: count,
  freeBytes: count,
  usedBytes: count,
  writtenTodayBytes: count,
  dailyBytesMax: count.nullable(),
  damaged: count,
  damagedAt: z.number().nullable(),
  index: z.enum(INDEX_STATES),
  /** Part of `usedBytes`: chunk files that no known record uses. */
  unreferencedBytes: count,
  shortage: shortage.optional(),
  /** The ids of the keys that the node has. */
  keys: z.array(z.string()),
  /** The gateways that still hold chunks, as far as the reporting node knows. */
  formerHolders: z.array(z.string()),
  /** The reporting node's wall clock. */
  now: z.number(),
  /** Always true. A node of the previous release merges no tombstones until each other node has reported this. */
  appliesRanges: z.boolean(),
});
export type Report = z.infer<typeof report>;

export const REQUESTS = {
  changes: {
    access: 'read',
    input: z.object({ epoch: z.string(), after: count }),
    /** `open` lists the writes that this node has under way. */
    output: z.object({ report, changes: z.array(z.tuple([id, z.boolean()])), last: count, open: z.array(id) }),
  },
  /** Returns the records of the first `count` ids. */
  fetch: {
    access: 'read',
    input: z.object({ ids: z.array(id) }),
    output: z.object({ records: z.array(record), count: z.int().min(1) }),
  },
  /**
   * Sends new records to a node. `key` is the id of the key that encrypted them, and `proof` an operator's signature
   * for them.
   */
  push: {
    access: 'work',
    input: z.object({ records: z.array(record), key: z.string().optional(), proof: z.string().max(4_096).optional() }),
    output: z.null(),
  },
  /** The ids of a list that is approved for freeing; none if the node does not have it. */
  list: { access: 'read', input: z.object({ digest: z.string() }), output: z.array(id) },
  /** Stores a chunk, which is sent as the request's data. */
  put: { access: 'work', input: z.object({ claim, useReserve: z.boolean().optional() }), output: z.boolean() },
  /** Reads a chunk, which is sent as the response's data. */
  get: { access: 'read', input: z.object({ chunk: id }), output: z.boolean() },
  /** Adds the claims whose chunks the node already holds. */
  claim: { access: 'work', input: z.object({ claims: z.array(claim) }), output: flags },
  probe: { access: 'read', input: z.object({ claims: z.array(claim) }), output: flags },
  /** Like `probe`, but only for copies that are intact, durable and not being released. */
  confirm: { access: 'read', input: z.object({ claims: z.array(claim) }), output: flags },
  /** Drops each claim that all of the keepers confirm. */
  release: {
    access: 'work',
    input: z.object({ claims: z.array(claim), keepers: z.array(z.string()).min(1) }),
    output: flags,
  },
  reject: { access: 'work', input: z.object({ chunk: id }), output: z.null() },
} as const;

export type Method = keyof typeof REQUESTS;
export type Input<Name extends Method> = z.infer<(typeof REQUESTS)[Name]['input']>;
export type Output<Name extends Method> = z.infer<(typeof REQUESTS)[Name]['output']>;

export interface Message<Value> {
  readonly value: Value;
  readonly data?: Pieces | undefined;
}

export function lengthOf(pieces: Pieces): number {
  return pieces.reduce((sum, piece) => sum + piece.length, 0);
}
