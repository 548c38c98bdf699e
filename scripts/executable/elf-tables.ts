/** Reads the tables that the dynamic linker uses in a 64-bit little-endian ELF executable. */

export const MACHINE = { x64: 62, arm64: 183 } as const;
/** A bit of a section's flags. */
export const SECTION_IS_EXECUTABLE = 4;
export const SECTION = {
  hashes: 0x6ffffff6,
  relocations: 4,
  dynamic: 6,
  symbols: 11,
  neededVersions: 0x6ffffffe,
  symbolVersions: 0x6fffffff,
} as const;
export const DYNAMIC = {
  bytes: 16,
  needed: 1,
  neededVersions: 0x6ffffffe,
  neededVersionCount: 0x6fffffff,
  /** The entries whose value is a name: a needed library, the file's own name, and both kinds of search path. */
  withNames: [1, 14, 15, 29] as readonly number[],
} as const;
export const SYMBOL = { bytes: 24, hidden: 2, unversioned: 1 } as const;

/** The tables of the dynamic linker. Each buffer is a view of the executable, so writing to it changes the file. */
export interface Tables {
  readonly sections: readonly Buffer[];
  readonly headerOf: (type: number) => Buffer;
  readonly contentOf: (type: number) => Buffer;
  /** The names of symbols, libraries and versions. */
  readonly names: Buffer;
  readonly nameAt: (offset: number) => string;
}

export function tablesOf(elf: Buffer): Tables {
  const bytes = elf.readUInt16LE(58);
  const sections = entriesOf(elf.subarray(number(elf, 40), number(elf, 40) + elf.readUInt16LE(60) * bytes), bytes);
  const headerOf = (type: number): Buffer => {
    const header = sections.find((section) => section.readUInt32LE(4) === type);
    if (header === undefined) throw new Error(`the executable has no section of type ${type}`);
    return header;
  };
  const contentOf = (type: number): Buffer => {
    const header = headerOf(type);
    return elf.subarray(number(header, 24), number(header, 24) + number(header, 32));
  };
  const namesHeader = sections[headerOf(SECTION.symbols).readUInt32LE(40)];
  if (namesHeader === undefined) throw new Error('the executable has no names for its symbols');
  const names = elf.subarray(number(namesHeader, 24), number(namesHeader, 24) + number(namesHeader, 32));
  const nameAt = (offset: number): string => names.toString('latin1', offset, names.indexOf(0, offset));
  return { sections, headerOf, contentOf, names, nameAt };
}

/** Returns the offsets of a linked list's records, each of which has the distance to the next at `nextField`. */
export function chainOf(table: Buffer, first: number, nextField: number): readonly number[] {
  const distance = table.readUInt32LE(first + nextField);
  return distance === 0 ? [first] : [first, ...chainOf(table, first + distance, nextField)];
}

export function entriesOf(table: Buffer, bytes: number): readonly Buffer[] {
  return Array.from({ length: table.length / bytes }, (_, index) => table.subarray(index * bytes, (index + 1) * bytes));
}

export function number(buffer: Buffer, at: number): number {
  return Number(buffer.readBigUInt64LE(at));
}

export function write(buffer: Buffer, at: number, value: number): void {
  buffer.writeBigUInt64LE(BigInt(value), at);
}
