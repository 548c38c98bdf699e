/**
 * Appends a program's blob to a Node executable, as the ELF note in which Node looks for it. No address changes. postject
 * would move all of a position-independent executable by 4 KiB, and so misalign V8's data on a kernel with larger pages,
 * such as that of a Raspberry Pi 5.
 */
import { entriesOf, number, write } from './elf-tables.ts';

const SEGMENT_BYTES = 56;
const TYPE = { unused: 0, load: 1, note: 4 } as const;
const READABLE = 4;
/** The largest page size of Linux. */
const PAGE_BYTES = 65_536;
const NOTE_ALIGNMENT = 4;
const NOTE_HEADER_BYTES = 12;
const NOTE_NAME = 'NODE_SEA_BLOB\0';
/** Node looks for a blob only if a 1 follows this text in its own file. */
const FUSE = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2:';

/** How many unused program headers a template needs: one to load the note, and one to mark it as a note. */
export const BLOB_SEGMENTS = 2;

/** Returns the parts of the new file. `template` is modified. */
export function appendBlob(template: Buffer, blob: Buffer): readonly Buffer[] {
  const tableAt = number(template, 32);
  const table = template.subarray(tableAt, tableAt + template.readUInt16LE(56) * SEGMENT_BYTES);
  const segments = entriesOf(table, SEGMENT_BYTES);
  const [load, mark] = segments.filter((segment) => segment.readUInt32LE(0) === TYPE.unused);
  if (load === undefined || mark === undefined) throw new Error('the template has no unused program headers');
  const fuseAt = template.indexOf(`${FUSE}0`);
  if (fuseAt < 0) throw new Error('the template is not Node, or has a blob already');
  template.write('1', fuseAt + FUSE.length);

  const note = noteOf(blob);
  const at = roundUp(template.length, PAGE_BYTES);
  const address = roundUp(Math.max(...segments.map((each) => number(each, 16) + number(each, 40))), PAGE_BYTES);
  const describe = (segment: Buffer, type: number, alignment: number): void => {
    segment.writeUInt32LE(type, 0);
    segment.writeUInt32LE(READABLE, 4);
    const fields = [at, address, address, note.length, note.length, alignment];
    for (const [index, value] of fields.entries()) write(segment, 8 + index * 8, value);
  };
  describe(load, TYPE.load, PAGE_BYTES);
  describe(mark, TYPE.note, NOTE_ALIGNMENT);
  return [template, Buffer.alloc(at - template.length), note];
}

function noteOf(blob: Buffer): Buffer {
  const header = Buffer.alloc(roundUp(NOTE_HEADER_BYTES + NOTE_NAME.length, NOTE_ALIGNMENT));
  header.writeUInt32LE(NOTE_NAME.length, 0);
  header.writeUInt32LE(blob.length, 4);
  header.write(NOTE_NAME, NOTE_HEADER_BYTES);
  return Buffer.concat([header, blob], roundUp(header.length + blob.length, NOTE_ALIGNMENT));
}

function roundUp(bytes: number, unit: number): number {
  return Math.ceil(bytes / unit) * unit;
}
