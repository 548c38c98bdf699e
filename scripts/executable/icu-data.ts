/**
 * Node carries the words, calendars and currencies of seven hundred languages (ICU's data package, 33 MB): more than a quarter of every executable, on every
 * card and in every push. Our programs speak English. This keeps what the engine needs for any language (normalisation, word and character breaks,
 * time zones, number formats) and the English names. For another language `Intl` answers in the system's own or in bare numbers: our texts do not use it.
 *
 * The package, as ICU's `icupkg` and `udatamem` know it: a header, a table of contents (count; name offset and data offset of each item, sorted by name), the
 * names, the items. All offsets count from the table. The length of the last item stands nowhere.
 */

/** Where the package lies in a file, as far as its end is known. */
export interface DataPackage {
  readonly start: number;
  /** Where the last item begins: behind that, nothing is touched. */
  readonly end: number;
}

interface Item {
  readonly name: string;
  readonly at: number;
  readonly end: number;
}

const FORMAT = 'CmnD';
/** From the start of the header to the name of its format. */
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

/** The same package with these items only. The last one cannot be kept. */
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

/** What our programs need: everything that belongs to no language, and English. */
export function isNeeded(name: string): boolean {
  const [, folder, file = ''] = /^icudt\w+\/(?:(\w+)\/)?(.+)$/.exec(name) ?? [];
  // Converters of old encodings, transliteration, spelled-out numbers, names of characters, dictionaries for languages without spaces.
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
