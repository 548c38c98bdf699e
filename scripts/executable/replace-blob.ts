const SEGMENT_BYTES = 56;
const TYPE_LOAD = 1;
const TYPE_NOTE = 4;
/** The largest page size of Linux. */
const PAGE_BYTES = 65_536;
/** The distance from an ELF note's size field to its data: the size, the type and the padded name `NODE_SEA_BLOB`. */
const SIZE_FIELD_DISTANCE = 24;

/**
 * The placeholder that is injected into the cached Node binary instead of a program. Its length is a multiple of 4, as
 * ELF notes are aligned.
 */
export const PLACEHOLDER_BLOB = Buffer.from('robonet:placeholder-for-sea-blob');

/**
 * Replaces the placeholder that postject injected, and returns the parts of the new file (`template` is modified). The placeholder is in the last
 * segment, so no address changes. This takes milliseconds, where postject takes seconds and a gigabyte of memory.
 */
export function replaceBlob(template: Buffer, blob: Buffer): readonly Buffer[] {
  const at = template.lastIndexOf(PLACEHOLDER_BLOB);
  const end = at + PLACEHOLDER_BLOB.length;
  if (at < 0 || template.readUInt32LE(at - SIZE_FIELD_DISTANCE) !== PLACEHOLDER_BLOB.length)
    throw new Error('the base has no placeholder note');
  const read = (field: number): number => Number(template.readBigUInt64LE(field));
  const add = (field: number, bytes: number): number => template.writeBigUInt64LE(BigInt(read(field) + bytes), field);
  const noteGrowth = Math.ceil(blob.length / 4) * 4 - PLACEHOLDER_BLOB.length;
  const fileGrowth = Math.ceil(noteGrowth / PAGE_BYTES) * PAGE_BYTES;

  for (let index = 0; index < template.readUInt16LE(56); index++) {
    const segment = read(32) + index * SEGMENT_BYTES;
    const type = template.readUInt32LE(segment);
    const start = read(segment + 8);
    const bytes = read(segment + 32);
    if (start + bytes <= at) continue;
    const endsWithNote = type === TYPE_NOTE && start + bytes === end;
    if (start > at || !(endsWithNote || type === TYPE_LOAD))
      throw new Error('the placeholder is not the last note of the last segment');
    for (const field of [32, 40]) add(segment + field, endsWithNote ? noteGrowth : fileGrowth);
  }
  for (let index = 0; index < template.readUInt16LE(60); index++) {
    const section = read(40) + index * template.readUInt16LE(58);
    if (read(section + 24) >= end) add(section + 24, fileGrowth);
    else if (read(section + 24) + read(section + 32) === end) add(section + 32, noteGrowth);
  }
  if (read(40) >= end) add(40, fileGrowth);
  template.writeUInt32LE(blob.length, at - SIZE_FIELD_DISTANCE);
  return [
    template.subarray(0, at),
    blob,
    Buffer.alloc(fileGrowth + PLACEHOLDER_BLOB.length - blob.length),
    template.subarray(end),
  ];
}
