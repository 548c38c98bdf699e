/**
 * Removes Node's dependency on libatomic, which Debian and Ubuntu do not install by default. Without it, the agent would
 * not start on such a machine, and a machine without internet cannot get it.
 *
 * Node imports one function from that library, and calls it only for aligned values of 8 bytes:
 * `bool __atomic_compare_exchange(size_t size, void *target, void *expected, void *desired, int, int)`.
 * This appends such a function to the executable's code, and binds the symbol to it. The build fails if a call does not
 * pass the size 8, and the function traps on any other size.
 */
import {
  chainOf,
  DYNAMIC,
  entriesOf,
  MACHINE,
  number,
  SECTION,
  SECTION_IS_EXECUTABLE,
  SYMBOL,
  type Tables,
  tablesOf,
  write,
} from './elf-tables.ts';
import { callsOf } from './first-argument.ts';

const LIBRARY = 'libatomic.so.1';
const FUNCTION = '__atomic_compare_exchange';
/** The only size of value that the replacement handles. */
const VALUE_BYTES = 8;

const SEGMENT = { bytes: 56, load: 1, executable: 1 } as const;
const CODE_ALIGNMENT = 16;
/** The smallest page size. The code goes into the rest of the last page of code, which is mapped anyway. */
const PAGE_BYTES = 4096;

const X64_CODE = [
  'f30f1efa', //   endbr64
  '4883ff08', //   cmp $8, %rdi
  '7514', //       jne trap
  '488b02', //     mov (%rdx), %rax
  '488b09', //     mov (%rcx), %rcx
  'f0480fb10e', // lock cmpxchg %rcx, (%rsi)
  '7403', //       je done
  '488902', //     mov %rax, (%rdx)
  '0f94c0', //     done: sete %al
  'c3', //         ret
  '0f0b', //       trap: ud2
];

/** Uses only instructions of ARMv8.0, as in a Raspberry Pi 3 or 4. */
const ARM64_CODE = [
  'd503245f', // bti c
  'f100201f', // cmp x0, #8
  '540001c1', // b.ne trap
  'f9400044', // ldr x4, [x2]
  'f9400065', // ldr x5, [x3]
  'c85ffc26', // retry: ldaxr x6, [x1]
  'eb0400df', // cmp x6, x4
  '540000a1', // b.ne differs
  'c807fc25', // stlxr w7, x5, [x1]
  '35ffff87', // cbnz w7, retry
  '52800020', // mov w0, #1
  'd65f03c0', // ret
  'd5033f5f', // differs: clrex
  'f9000046', // str x6, [x2]
  '52800000', // mov w0, #0
  'd65f03c0', // ret
  'd4200000', // trap: brk #0
];

const CODE = new Map<number, Buffer>([
  [MACHINE.x64, Buffer.from(X64_CODE.join(''), 'hex')],
  [MACHINE.arm64, Buffer.from(ARM64_CODE.join(''), 'hex').swap32()],
]);

/**
 * Returns the 64-bit ELF executable without its need for libatomic. Throws if it imports anything else from there, or
 * may call the function with another size.
 */
export function dropLibatomic(input: Buffer): Buffer {
  const elf = Buffer.from(input);
  const tables = tablesOf(elf);
  const versions = removeLibrary(tables);
  const symbolVersions = entriesOf(tables.contentOf(SECTION.symbolVersions), 2);
  const imported = entriesOf(tables.contentOf(SECTION.symbols), SYMBOL.bytes).flatMap((symbol, index) => {
    const version = symbolVersions[index];
    const isFromLibrary = version !== undefined && versions.includes(version.readUInt16LE(0));
    return isFromLibrary ? [{ symbol, index, version, name: tables.nameAt(symbol.readUInt32LE(0)) }] : [];
  });
  const [only] = imported;
  if (only?.name !== FUNCTION || imported.length > 1) {
    const names = imported.map(({ name }) => name).join(', ');
    throw new Error(`the executable imports ${names} from ${LIBRARY}, and only ${FUNCTION} can be replaced`);
  }
  checkSizes(elf, only.index);
  const address = appendCode(elf);
  const codeSection = tables.sections.findLastIndex((section) => number(section, 8) & SECTION_IS_EXECUTABLE);
  // The dynamic linker resolves a hidden symbol within its own file.
  only.symbol.writeUInt8(SYMBOL.hidden, 5);
  only.symbol.writeUInt16LE(codeSection, 6);
  write(only.symbol, 8, address);
  only.version.writeUInt16LE(SYMBOL.unversioned, 0);
  return elf;
}

function checkSizes(elf: Buffer, symbol: number): void {
  const others = callsOf(elf, symbol, VALUE_BYTES).filter(({ passesValue }) => !passesValue);
  if (others.length === 0) return;
  const addresses = others.map(({ address }) => `0x${address.toString(16)}`).join(', ');
  throw new Error(
    `the executable may call ${FUNCTION} with another size than ${VALUE_BYTES}, at ${addresses}. Read that code with objdump -d, and extend the replacement or first-argument.ts`,
  );
}

/** Removes the library from the needed libraries and the needed versions. Returns the numbers of its versions. */
function removeLibrary({ headerOf, contentOf, nameAt }: Tables): readonly number[] {
  const dynamic = contentOf(SECTION.dynamic);
  const entries = entriesOf(dynamic, DYNAMIC.bytes);
  const needed = entries.findIndex(
    (entry) => number(entry, 0) === DYNAMIC.needed && nameAt(number(entry, 8)) === LIBRARY,
  );
  if (needed < 0) throw new Error(`the executable does not need ${LIBRARY}`);
  dynamic.copyWithin(needed * DYNAMIC.bytes, (needed + 1) * DYNAMIC.bytes);

  // Each library's record holds the distance to its first version and to the next record. Zero ends the list.
  const table = contentOf(SECTION.neededVersions);
  const records = chainOf(table, 0, 12);
  const removed = records.find((at) => nameAt(table.readUInt32LE(at + 4)) === LIBRARY);
  if (removed === undefined) throw new Error(`the executable needs no version of ${LIBRARY}`);
  const kept = records.filter((at) => at !== removed);
  for (const [index, at] of kept.entries()) table.writeUInt32LE((kept[index + 1] ?? at) - at, at + 12);
  const header = headerOf(SECTION.neededVersions);
  const skipped = kept[0] ?? 0;
  for (const field of [16, 24]) write(header, field, number(header, field) + skipped);
  write(header, 32, number(header, 32) - skipped);
  header.writeUInt32LE(kept.length, 44);
  for (const entry of entries) {
    if (number(entry, 0) === DYNAMIC.neededVersions) write(entry, 8, number(header, 16));
    if (number(entry, 0) === DYNAMIC.neededVersionCount) write(entry, 8, kept.length);
  }
  return chainOf(table, removed + table.readUInt32LE(removed + 8), 12).map((at) => table.readUInt16LE(at + 6));
}

/** Writes the function behind the last segment of code, extends that segment, and returns the function's address. */
function appendCode(elf: Buffer): number {
  const code = CODE.get(elf.readUInt16LE(18));
  const table = elf.subarray(number(elf, 32), number(elf, 32) + elf.readUInt16LE(56) * SEGMENT.bytes);
  const loaded = entriesOf(table, SEGMENT.bytes).filter((entry) => entry.readUInt32LE(0) === SEGMENT.load);
  const segment = loaded.findLast((entry) => entry.readUInt32LE(4) & SEGMENT.executable);
  if (code === undefined || segment === undefined) throw new Error('the input is no executable for x64 or arm64');
  const start = number(segment, 8);
  const end = start + number(segment, 32);
  const at = Math.ceil(end / CODE_ALIGNMENT) * CODE_ALIGNMENT;
  const laterStarts = loaded.map((entry) => number(entry, 8)).filter((offset) => offset > start);
  const roomEnd = Math.min(...laterStarts.map((offset) => offset - (offset % PAGE_BYTES)));
  if (at + code.length > roomEnd) throw new Error(`the executable has no room for ${FUNCTION} behind its code`);
  elf.set(code, at);
  for (const field of [32, 40]) write(segment, field, at + code.length - start);
  return number(segment, 16) + at - start;
}
