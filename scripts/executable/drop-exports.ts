/**
 * Removes the symbols under which Node exports its code to native addons, which the programs never load. The symbols
 * that a start needs are scattered among them, so the dynamic linker would read all 4 MB, and they would stay resident.
 */
import { chainOf, DYNAMIC, entriesOf, number, SECTION, SYMBOL, type Tables, tablesOf, write } from './elf-tables.ts';

/**
 * Matches the exports that a system library may be bound to: those of the C runtime, the C++ operators `new` and `delete`,
 * and the instances of the standard library's templates.
 */
const SYSTEM_NAME = /^_(?:[^ZR]|Z(?:[nd]|[A-Z]*(?:S[tabsiod]|9__gnu_cxx|10__cxxabiv1)))/;
const RELOCATION = { bytes: 24, symbolField: 12 } as const;
const HASH_HEADER_BYTES = 16;

/** Returns the 64-bit ELF executable without those symbols. Each table keeps its place, and ends in unused bytes. */
export function dropExports(input: Buffer): Buffer {
  const elf = Buffer.from(input);
  const tables = tablesOf(elf);
  const relocations = tables.sections
    .filter((section) => section.readUInt32LE(4) === SECTION.relocations)
    .map((section) => elf.subarray(number(section, 24), number(section, 24) + number(section, 32)))
    .flatMap((table) => entriesOf(table, RELOCATION.bytes));
  const relocated = new Set(relocations.map((entry) => entry.readUInt32LE(RELOCATION.symbolField)));
  const firstHashed = tables.contentOf(SECTION.hashes).readUInt32LE(4);
  const kept = entriesOf(tables.contentOf(SECTION.symbols), SYMBOL.bytes).flatMap((symbol, index) => {
    const isNeeded =
      index < firstHashed || relocated.has(index) || SYSTEM_NAME.test(tables.nameAt(symbol.readUInt32LE(0)));
    return isNeeded ? [index] : [];
  });

  const newIndexes = new Map(kept.map((old, index) => [old, index]));
  for (const entry of relocations)
    entry.writeUInt32LE(newIndexes.get(entry.readUInt32LE(RELOCATION.symbolField)) ?? 0, RELOCATION.symbolField);
  keepHashes(tables.contentOf(SECTION.hashes), newIndexes);
  keepEntries(tables, SECTION.symbols, SYMBOL.bytes, kept);
  keepEntries(tables, SECTION.symbolVersions, 2, kept);
  packNames(tables);
  return elf;
}

function keepEntries({ contentOf, headerOf }: Tables, type: number, bytes: number, kept: readonly number[]): void {
  const table = contentOf(type);
  const packed = Buffer.concat(kept.map((index) => table.subarray(index * bytes, (index + 1) * bytes)));
  table.fill(0).set(packed);
  write(headerOf(type), 32, packed.length);
}

/**
 * Rewrites a GNU hash table: a header, a Bloom filter, the first symbol of each bucket, and the hash of each symbol,
 * whose lowest bit marks the last one of its bucket. The filter stays valid, because no symbol is added.
 */
function keepHashes(table: Buffer, newIndexes: ReadonlyMap<number, number>): void {
  const firstHashed = table.readUInt32LE(4);
  const bucketsAt = HASH_HEADER_BYTES + table.readUInt32LE(8) * 8;
  const hashesAt = bucketsAt + table.readUInt32LE(0) * 4;
  const hashes = table.subarray(hashesAt);
  const old = Buffer.from(hashes);
  const hashOf = (index: number): number => old.readInt32LE((index - firstHashed) * 4);
  const membersFrom = (index: number): readonly number[] =>
    hashOf(index) & 1 ? [index] : [index, ...membersFrom(index + 1)];
  hashes.fill(0);
  for (const bucket of entriesOf(table.subarray(bucketsAt, hashesAt), 4)) {
    const first = bucket.readUInt32LE(0);
    const members = (first === 0 ? [] : membersFrom(first)).filter((index) => newIndexes.has(index));
    const newFirst = newIndexes.get(members[0] ?? 0) ?? 0;
    bucket.writeUInt32LE(newFirst);
    for (const [place, index] of members.entries()) {
      const endMark = Number(place === members.length - 1);
      hashes.writeInt32LE((hashOf(index) & ~1) | endMark, (newFirst + place - firstHashed) * 4);
    }
  }
}

/** Moves the names that are still in use to the start of their table. */
function packNames({ contentOf, names, nameAt }: Tables): void {
  const used: string[] = [];
  let usedBytes = 0;
  const keep = (record: Buffer, field: number): void => {
    const name = `${nameAt(record.readUInt32LE(field))}\0`;
    record.writeUInt32LE(usedBytes, field);
    used.push(name);
    usedBytes += name.length;
  };
  // The first symbol has the empty name, which must come first.
  for (const symbol of entriesOf(contentOf(SECTION.symbols), SYMBOL.bytes)) keep(symbol, 0);
  for (const entry of entriesOf(contentOf(SECTION.dynamic), DYNAMIC.bytes))
    if (DYNAMIC.withNames.includes(number(entry, 0))) keep(entry, 8);
  const versions = contentOf(SECTION.neededVersions);
  for (const library of chainOf(versions, 0, 12)) {
    keep(versions, library + 4);
    for (const version of chainOf(versions, library + versions.readUInt32LE(library + 8), 12))
      keep(versions, version + 8);
  }
  if (usedBytes > names.length) throw new Error('the remaining names do not fit into the table of names');
  names.fill(0).write(used.join(''), 'latin1');
}
