/**
 * Removes an unused range of bytes from an ELF executable. Everything else keeps its address: the
 * segment that held the range is split in two, and later data moves up in the file. The program header table, which
 * gains entries, moves to the start of the range.
 */
import { number, write } from './elf-tables.ts';

/** The alignment of a cut. It is the largest page size of Linux on arm64, so that the result loads on every kernel. */
const PAGE_BYTES = 65_536;
const ENTRY_BYTES = 56;
const TYPE_LOAD = 1;
const TYPE_TABLE = 6;
const SECTION_WITHOUT_BYTES = 8;

/**
 * Returns the executable without the whole pages between the file offsets `from` and `to`, which must lie in one loaded
 * segment. The program header table ends with `spare` unused entries.
 */
export function cutElf(elf: Buffer, from: number, to: number, spare = 0): Buffer {
  if (elf.length < 64 || elf.readUInt32BE(0) !== 0x7f454c46 || elf[4] !== 2)
    throw new Error('the input is not a 64-bit ELF executable');
  const old = entriesOf(elf, { at: number(elf, 32), bytes: ENTRY_BYTES, count: elf.readUInt16LE(56) });
  const tableAt = Math.ceil(from / 8) * 8;
  const tableBytes = (old.length + 1 + spare) * ENTRY_BYTES;
  const begin = Math.ceil((tableAt + tableBytes) / PAGE_BYTES) * PAGE_BYTES;
  const end = Math.floor(to / PAGE_BYTES) * PAGE_BYTES;
  const gap = end - begin;
  if (gap <= 0) return elf;

  const holder = old.find(
    (entry) =>
      entry.readUInt32LE(0) === TYPE_LOAD && number(entry, 8) <= from && number(entry, 8) + number(entry, 32) >= to,
  );
  const first = old.find((entry) => entry.readUInt32LE(0) === TYPE_LOAD);
  if (holder === undefined || first === undefined) throw new Error('the range lies in no loaded segment');
  const base = number(first, 16) - number(first, 8);
  // Kernels before 5.18 compute the program header table's address as the load address plus its file offset.
  if (number(holder, 16) - number(holder, 8) !== base)
    throw new Error('the table of segments would not be found there');

  const moved = (at: number): number => (at < end ? at : at - gap);
  const table = old.flatMap((entry) => {
    if (entry === holder) return split(entry, begin, end);
    if (entry.readUInt32LE(0) === TYPE_TABLE) return [tableEntry(entry, { at: tableAt, bytes: tableBytes, base })];
    if (number(entry, 8) < to && number(entry, 8) + number(entry, 32) > from)
      throw new Error('the range is used by another segment');
    write(entry, 8, moved(number(entry, 8)));
    return [entry];
  });
  const result = Buffer.concat([elf.subarray(0, begin), elf.subarray(end)]);
  result.set(Buffer.concat(table, tableBytes), tableAt);
  write(result, 32, tableAt);
  result.writeUInt16LE(table.length + spare, 56);
  moveSections(result, { begin, end, moved });
  return result;
}

/**
 * Splits a segment's program header into one for the part before the cut and one for the part after it. Both keep their
 * addresses.
 */
function split(entry: Buffer, begin: number, end: number): readonly Buffer[] {
  const before = Buffer.from(entry);
  const behind = Buffer.from(entry);
  const at = number(entry, 8);
  const address = number(entry, 16);
  const bytes = number(entry, 32);
  if (bytes !== number(entry, 40)) throw new Error('a segment with zeros at its end cannot be split');
  for (const field of [32, 40]) {
    write(before, field, begin - at);
    write(behind, field, at + bytes - end);
  }
  write(behind, 8, begin);
  for (const field of [16, 24]) write(behind, field, address + end - at);
  return [before, behind];
}

function tableEntry(
  entry: Buffer,
  { at, bytes, base }: { readonly at: number; readonly bytes: number; readonly base: number },
): Buffer {
  write(entry, 8, at);
  for (const field of [16, 24]) write(entry, field, base + at);
  for (const field of [32, 40]) write(entry, field, bytes);
  return entry;
}

/**
 * Adjusts the section table, which only tools read, to the cut. The section that was cut now ends where the cut begins.
 */
function moveSections(
  elf: Buffer,
  cut: { readonly begin: number; readonly end: number; readonly moved: (at: number) => number },
): void {
  const at = cut.moved(number(elf, 40));
  write(elf, 40, at);
  const bytes = elf.readUInt16LE(58);
  const sections = entriesOf(elf, { at, bytes, count: elf.readUInt16LE(60) });
  for (const section of sections) {
    const start = number(section, 24);
    const length = number(section, 32);
    const isCut = start < cut.begin && start + length > cut.end && section.readUInt32LE(4) !== SECTION_WITHOUT_BYTES;
    if (isCut) write(section, 32, cut.begin - start);
    else write(section, 24, cut.moved(start));
  }
  elf.set(Buffer.concat(sections), at);
}

function entriesOf(
  elf: Buffer,
  { at, bytes, count }: { readonly at: number; readonly bytes: number; readonly count: number },
): readonly Buffer[] {
  return Array.from({ length: count }, (_, index) =>
    Buffer.from(elf.subarray(at + index * bytes, at + (index + 1) * bytes)),
  );
}
