/**
 * Shrinks Node's ICU data, which covers seven hundred languages in 33 MB, more than a quarter of every executable. The
 * programs use only English, so this keeps the English names and what V8 needs for any language (normalisation, word
 * and character breaks, time zones, number formats). For another language, `Intl` falls back to the system's language
 * or to bare numbers; no message relies on it.
 *
 * The package format, as in ICU's `icupkg` and `udatamem`: a header, a table of contents (a count, then each item's
 * name offset and data offset, sorted by name), the names, and the items. All offsets count from the table. The length
 * of the last item is not stored.
 */

/** The position of the ICU data package in a file. */
export interface DataPackage {
  readonly start: number;
  /** The offset of the package's last item. Its length is not stored, so nothing from here on is changed. */
  readonly end: number;
}

interface Item {
  readonly name: string;
  readonly at: number;
  readonly end: number;
}

const FORMAT = 'CmnD';
/** The offset of the format name in the package's header. */
const FORMAT_AT = 12;
const MAGIC = 0x27da;
const ENTRY_BYTES = 8;
/** Items begin at multiples of this. */
const ALIGNMENT = 16;

/** Find the package in a Node executable; throws where there is none or more than one. */
export function findDataPackage(file: Buffer): DataPackage {
  const found: number[] = [];
  for (let at = file.indexOf(FORMAT, 0, 'latin1'); at >= 0; at = file.indexOf(FORMAT, at + 1, 'latin1')) {
    const start = at - FORMAT_AT;
    if (start >= 0 && file.readUInt16LE(start + 2) === MAGIC) found.push(start);
  }
  const [start] = found;
  if (start === undefined || found.length > 1)
    throw new Error(`${found.length} ICU data packages were found where one was expected`);
  const last = itemsOf(file, start).at(-1);
  if (last === undefined) throw new Error('the ICU data package is empty');
  return { start, end: last.at };
}

/**
 * Returns a copy of the ICU data package with only the items that `isKept` selects. The last item cannot be kept,
 * because its length is unknown.
 */
export function slimDataPackage(file: Buffer, { start }: DataPackage, isKept: (name: string) => boolean): Buffer {
  const items = itemsOf(file, start);
  const kept = items.filter(({ name }) => isKept(name));
  if (kept.length === 0 || kept.at(-1) === items.at(-1))
    throw new Error(`${kept.length} of ${items.length} ICU items would be kept, the last one among them or none`);
  const header = file.subarray(start, start + file.readUInt16LE(start));
  const names = kept.map(({ name }) => Buffer.from(`${name}\0`, 'latin1'));
  let nameAt = 4 + kept.length * ENTRY_BYTES;
  let dataAt = aligned(nameAt + names.reduce((sum, { length }) => sum + length, 0));
  const table = Buffer.alloc(dataAt);
  table.writeUInt32LE(kept.length, 0);
  kept.forEach(({ at, end }, index) => {
    table.writeUInt32LE(nameAt, 4 + index * ENTRY_BYTES);
    table.writeUInt32LE(dataAt, 8 + index * ENTRY_BYTES);
    nameAt += names[index]?.copy(table, nameAt) ?? 0;
    dataAt += aligned(end - at);
  });
  const data = kept.map(({ at, end }) => Buffer.concat([file.subarray(at, end)], aligned(end - at)));
  return Buffer.concat([header, table, ...data]);
}

/** Whether the programs need an ICU item: they need English, and data that belongs to no language. */
export function isNeeded(name: string): boolean {
  const [, folder, file = ''] = /^icudt\w+\/(?:(\w+)\/)?(.+)$/.exec(name) ?? [];
  // Drop converters of old encodings, transliteration, spelled-out numbers, character names, and dictionaries for
  // languages without spaces.
  if (/\.(cnv|dict|spp|cfu)$/.test(file) || file === 'unames.icu' || folder === 'translit' || folder === 'rbnf')
    return false;
  const [, language] = /^([a-z]{2,3})(_\w+)?\.res$/.exec(file) ?? [];
  return language === undefined || file === 'en.res' || file === 'en_US.res' || file === 'en_001.res';
}

function itemsOf(file: Buffer, start: number): readonly Item[] {
  const table = start + file.readUInt16LE(start);
  const count = file.readUInt32LE(table);
  const offsetAt = (index: number, field: 0 | 4): number =>
    table + file.readUInt32LE(table + 4 + index * ENTRY_BYTES + field);
  if (count < 1 || table + 4 + count * ENTRY_BYTES > file.length)
    throw new Error(`the ICU data package claims ${count} items`);
  return Array.from({ length: count }, (_, index) => {
    const nameAt = offsetAt(index, 0);
    const at = offsetAt(index, 4);
    return {
      name: file.toString('latin1', nameAt, file.indexOf(0, nameAt)),
      at,
      end: index + 1 < count ? offsetAt(index + 1, 4) : at,
    };
  });
}

function aligned(bytes: number): number {
  return Math.ceil(bytes / ALIGNMENT) * ALIGNMENT;
}
