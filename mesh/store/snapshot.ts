/** The store's section of a snapshot. Equal states give equal bytes, because voters compare digests. */
import { RmpReader } from '#core/msgpack/reader.ts';
import { readList } from '#core/msgpack/shape.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { ID_BYTES_MAX, readRule, writeList, writeRule } from './codec.ts';
import { STORE_LIMITS as LIMITS } from './limits.ts';
import { type LastBatch, type LeaseRecord, StoreState } from './state.ts';
import type { Entry } from './types.ts';

const FORMAT = 1;

/** Encodes the store for a snapshot. Returns no bytes for a store that was never written to. */
export function encodeStore(state: StoreState): Uint8Array {
  const { revision, rules, leases, batches, entries } = state.image();
  if (revision === 0 && batches.length === 0) return new Uint8Array(0);
  const writer = new RmpWriter(state.bytes + 4_096);
  writer.int(FORMAT);
  writer.int(revision);
  writeList(writer, rules, writeRule);
  writeList(writer, leases, (_, { holder, id, ttlMs }) => {
    writer.str(holder);
    writer.int(id);
    writer.int(ttlMs);
  });
  writeList(writer, batches, (_, { author, sequence, nonce }) => {
    writer.str(author);
    writer.int(sequence);
    writer.int(nonce);
  });
  // Entries have no count and run to the end of the data, because there can be more than a list may hold.
  for (const entry of entries) {
    writer.str(entry.key);
    writer.bin(entry.value);
    writer.int(entry.revision);
    writer.int(entry.created);
    writer.int(entry.lease);
  }
  return writer.written();
}

/** Decodes the store's section of a snapshot. Returns undefined if the bytes are malformed or in a newer format. */
export function decodeStore(bytes: Uint8Array): StoreState | undefined {
  if (bytes.length === 0) return new StoreState();
  const reader = new RmpReader(bytes);
  if (reader.uint() !== FORMAT) return undefined;
  const revision = reader.uint();
  const rules = readList(reader, LIMITS.rulesMax, readRule);
  const leases = readList(reader, LIMITS.leasesMax, readLease);
  const batches = readList(reader, bytes.length, readLastBatch);
  if (revision === undefined || rules === undefined || leases === undefined || batches === undefined) return undefined;
  const entries: Entry[] = [];
  while (!reader.atEnd) {
    const entry = readEntry(reader);
    if (entry === undefined) return undefined;
    entries.push(entry);
  }
  return new StoreState({ revision, rules, leases, batches, entries });
}

function readLease(reader: RmpReader): LeaseRecord | undefined {
  const holder = reader.str(ID_BYTES_MAX);
  const id = reader.uint();
  const ttlMs = reader.uint();
  return holder === undefined || id === undefined || ttlMs === undefined ? undefined : { id, holder, ttlMs };
}

function readLastBatch(reader: RmpReader): LastBatch | undefined {
  const author = reader.str(ID_BYTES_MAX);
  const sequence = reader.uint();
  const nonce = reader.uint();
  return author === undefined || sequence === undefined || nonce === undefined
    ? undefined
    : { author, sequence, nonce };
}

function readEntry(reader: RmpReader): Entry | undefined {
  const key = reader.str(LIMITS.keyBytesMax);
  const value = reader.bin();
  const revision = reader.uint();
  const created = reader.uint();
  const lease = reader.uint();
  if (
    key === undefined ||
    value === undefined ||
    revision === undefined ||
    created === undefined ||
    lease === undefined
  )
    return undefined;
  return { key, value: new Uint8Array(value), revision, created, lease };
}
