/**
 * Finds the calls of an imported function in an x86-64 or ARM64 executable, and checks that each passes a given constant
 * as its first argument. It knows only the few instructions with which compilers set up arguments. A call that is
 * prepared in any other way is reported, also if it is right.
 */
import { entriesOf, MACHINE, number, SECTION, SECTION_IS_EXECUTABLE, tablesOf } from './elf-tables.ts';

const RELOCATION_BYTES = 24;
/** How many bytes before a call may set its arguments. */
const SETUP_BYTES_MAX = 96;

/** An executable section. */
interface Code {
  readonly address: number;
  readonly bytes: Buffer;
}

interface InstructionSet {
  /** The relocation type of a function that is only called, through the procedure linkage table (PLT). */
  readonly jumpSlot: number;
  /** Every instruction begins at a multiple of this many bytes. */
  readonly alignment: number;
  /** The address of the pointer through which a PLT entry at this offset jumps, if there is such an entry. */
  readonly slotAt: (code: Code, offset: number) => number | undefined;
  /** The destination of a direct call or jump at this offset, if there is one. */
  readonly destinationAt: (code: Code, offset: number) => number | undefined;
  /** Whether `setup`, the code that ends at a call, leaves `value` in the register of the first argument. */
  readonly passes: (setup: Buffer, value: number) => boolean;
}

/** The x86-64 instructions that set the second to sixth argument, as hexadecimal patterns. */
const X64_OTHER_ARGUMENTS = [
  '4[8c]89[c-f][1269ae]', // mov REGISTER, %rcx, %rdx or %rsi
  '488[bd](?:4d|55|75)..', // mov or lea OFFSET(%rbp), the same registers
  '41b[89].{8}', // mov $NUMBER, %r8d or %r9d
  '4531c[09]', // xor of %r8d or %r9d with itself
].join('|');

const X64: InstructionSet = {
  jumpSlot: 7,
  alignment: 1,
  // jmp *OFFSET(%rip)
  slotAt: ({ address, bytes }, at) =>
    bytes[at] === 0xff && bytes[at + 1] === 0x25 ? address + at + 6 + bytes.readInt32LE(at + 2) : undefined,
  destinationAt({ address, bytes }, at) {
    const opcode = bytes[at] ?? 0;
    const isConditionalJump = bytes[at - 1] === 0x0f && opcode >> 4 === 8;
    const isBranch = opcode === 0xe8 || opcode === 0xe9 || isConditionalJump;
    return isBranch ? address + at + 5 + bytes.readInt32LE(at + 1) : undefined;
  },
  passes(setup, value) {
    const moveToEdi = Buffer.from([0xbf, value, 0, 0, 0]).toString('hex');
    return new RegExp(`${moveToEdi}(?:${X64_OTHER_ARGUMENTS})*$`).test(setup.toString('hex'));
  },
};

const bitsOf = (word: number, first: number, count: number): number => (word >>> first) & (2 ** count - 1);

/** Whether an ARM64 instruction is a computation, a load or a store that leaves the register x0 unchanged. */
function keepsX0(word: number): boolean {
  const isComputation = bitsOf(word, 26, 3) === 0b100 || bitsOf(word, 25, 3) === 0b101;
  const isSingleTransfer = (word & 0x3a000000) === 0x38000000;
  const isStoreOfPair = (word & 0x3a400000) === 0x28000000;
  const target = bitsOf(word, 0, 5);
  const base = bitsOf(word, 5, 5);
  return target !== 0 && (isComputation || ((isSingleTransfer || isStoreOfPair) && base !== 0));
}

const ARM64: InstructionSet = {
  jumpSlot: 1026,
  alignment: 4,
  // adrp x16, PAGE; ldr x17, [x16, OFFSET]
  slotAt({ address, bytes }, at) {
    const word = bytes.readUInt32LE(at);
    if ((word & 0x9f00001f) >>> 0 !== 0x90000010) return undefined;
    const page = Math.floor((address + at) / 4096) + bitsOf(word, 5, 19) * 4 + bitsOf(word, 29, 2);
    return page * 4096 + bitsOf(bytes.readUInt32LE(at + 4), 10, 12) * 8;
  },
  // b or bl
  destinationAt({ address, bytes }, at) {
    const word = bytes.readInt32LE(at);
    return bitsOf(word, 26, 5) === 0b00101 ? address + at + ((word << 6) >> 6) * 4 : undefined;
  },
  passes(setup, value) {
    const moveToW0 = 0x52800000 + value * 32;
    const words = entriesOf(setup, 4).map((entry) => entry.readUInt32LE(0));
    return words.findLast((word) => !keepsX0(word)) === moveToW0;
  },
};

const INSTRUCTION_SETS = new Map<number, InstructionSet>([
  [MACHINE.x64, X64],
  [MACHINE.arm64, ARM64],
]);

export interface Call {
  /** The address of the instruction, as `objdump -d` prints it. */
  readonly address: number;
  readonly passesValue: boolean;
}

/**
 * Lists the calls of the imported function with this index in the symbol table. `value` is below 256. Throws if there is
 * no call, or if the executable also takes the function's address, because a call through a pointer cannot be found.
 */
export function callsOf(elf: Buffer, symbol: number, value: number): readonly Call[] {
  const set = INSTRUCTION_SETS.get(elf.readUInt16LE(18));
  if (set === undefined) throw new Error('the input is no executable for x64 or arm64');
  const { sections } = tablesOf(elf);
  const bytesOf = (section: Buffer): Buffer =>
    elf.subarray(number(section, 24), number(section, 24) + number(section, 32));
  const [relocation, ...others] = sections
    .filter((section) => section.readUInt32LE(4) === SECTION.relocations)
    .flatMap((section) => entriesOf(bytesOf(section), RELOCATION_BYTES))
    .filter((entry) => entry.readUInt32LE(12) === symbol);
  if (relocation?.readUInt32LE(8) !== set.jumpSlot || others.length > 0)
    throw new Error('the executable takes the address of the function, so its calls cannot be checked');

  const codes = sections
    .filter((section) => number(section, 8) & SECTION_IS_EXECUTABLE)
    .map((section): Code => ({ address: number(section, 16), bytes: bytesOf(section) }));
  const offsetsWhere = (code: Code, read: InstructionSet['slotAt'], wanted: number): number[] => {
    const offsets: number[] = [];
    // The longest sequence that is read has 8 bytes.
    for (let at = 0; at + 8 <= code.bytes.length; at += set.alignment) if (read(code, at) === wanted) offsets.push(at);
    return offsets;
  };
  const entries = codes.flatMap((code) =>
    offsetsWhere(code, set.slotAt, number(relocation, 0)).map((at) => code.address + at),
  );
  const calls = entries.flatMap((entry) =>
    codes.flatMap((code) =>
      offsetsWhere(code, set.destinationAt, entry).map((at) => ({
        address: code.address + at,
        passesValue: set.passes(code.bytes.subarray(Math.max(0, at - SETUP_BYTES_MAX), at), value),
      })),
    ),
  );
  if (entries.length !== 1 || calls.length === 0)
    throw new Error('the executable does not call the function through one PLT entry, so its calls cannot be checked');
  return calls;
}
