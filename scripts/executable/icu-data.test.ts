import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { cutElf } from '#scripts/executable/cut-elf.ts';
import { findDataPackage, isNeeded } from '#scripts/executable/icu-data.ts';
import { pageLayouts } from '#scripts/executable/page-layout.ts';
import { withoutLanguages } from '#scripts/executable/single-executable.ts';

const folder = mkdtempSync(join(tmpdir(), 'robonet-languages-'));
const slim = join(folder, 'node');
const node = readFileSync(process.execPath);

beforeAll(() => {
  writeFileSync(slim, withoutLanguages(node), { mode: 0o755 });
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

describe('this very Node without other languages', () => {
  test('is a quarter smaller, and its layout stays sound', () => {
    const after = readFileSync(slim);
    expect(node.length - after.length).toBeGreaterThan(28e6);
    expect(pageLayouts(after, [4096])).toEqual([{ pageBytes: 4096, problems: [] }]);
  });

  test('answers as before: text, time zones, breaks, exceptions, WebAssembly', () => {
    const program = `
      const thrown = (() => { try { new (require('vm').Script)('('); } catch (error) { return error.name; } })();
      console.log(JSON.stringify([
        new Intl.DateTimeFormat('en', { dateStyle: 'full', timeStyle: 'long', timeZone: 'Europe/Berlin' }).format(0),
        'Ä'.normalize('NFD').length, 'É'.toLocaleLowerCase(), ['b', 'a', 'ä'].sort((a, b) => a.localeCompare(b)),
        [...new Intl.Segmenter().segment('👨‍👩‍👧a')].length, new TextDecoder('utf-16le').decode(Uint8Array.of(65, 0)),
        (1234567.891).toLocaleString('en'), new URL('http://bücher.example').host, /\\p{Emoji}/u.test('😀'), thrown,
        new WebAssembly.Module(Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0)) instanceof WebAssembly.Module,
      ]));`;
    const [before, after] = [process.execPath, slim].map((path) =>
      execFileSync(path, ['-e', program], { encoding: 'utf8', env: { TZ: 'UTC' } }),
    );
    expect(after).toBe(before);
    expect(after).toContain('January 1, 1970');
  });

  test('is not made of a file that has no such data', () => {
    expect(() => withoutLanguages(Buffer.from('no executable'))).toThrow('0 ICU data packages were found');
  });
});

test('what belongs to no language is kept, and English', () => {
  const names = [
    'icudt78l/root.res',
    'icudt78l/en.res',
    'icudt78l/brkitr/char.brk',
    'icudt78l/coll/ucadata.icu',
    'icudt78l/zoneinfo64.res',
    'icudt78l/nfkc.nrm',
  ];
  expect(names.filter(isNeeded)).toEqual(names);
  expect(
    [
      'icudt78l/de.res',
      'icudt78l/zone/zu.res',
      'icudt78l/lang/sr_Latn.res',
      'icudt78l/brkitr/cjdict.dict',
      'icudt78l/ibm-37.cnv',
    ].filter(isNeeded),
  ).toEqual([]);
});

test('a range that the loader needs elsewhere is not cut', () => {
  const { start } = findDataPackage(node);
  expect(() => cutElf(node, 0, start)).toThrow('the range');
  expect(() => cutElf(Buffer.alloc(64), 0, 1)).toThrow('not a 64-bit ELF executable');
});
