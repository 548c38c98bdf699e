import { expect, test } from 'vitest';
import { fieldDiffs } from '#agent/features/deploy/services/public/difference.ts';
import { fieldSentence } from '#agent/features/deploy/services/public/plan-texts.ts';
import { differencesOf, mountedDifferences, sourceDifferences } from './file-differences.ts';

const diff = (before, after) => differencesOf(new Map([['f', before]]), new Map([['f', after]]))[0]?.lines;
const mounting = (content) => ({
  containers: { web: { image: 'a', mounts: [{ type: 'text', target: '/etc/app.conf', content }] } },
});

test('distant changes are shown with their context, and a gap between them', () => {
  const text = 'abcdefghijkl'.split('').join('\n');
  expect(diff(text, text.replace('b', 'B').replace('k\n', '')).join()).toBe(' a,-b,+B, c, d,…, i, j,-k, l');
});

test('other line ends are no difference', () => expect(diff('a\r\nb\r\n', 'a\nb')).toBeUndefined());

test('the marked lines give back both files, for all short files of two different lines', () => {
  const files = Array.from({ length: 15 }, (_, index) => (index + 1).toString(2).slice(1).split(''));
  for (const before of files)
    for (const after of files.filter((each) => each !== before)) {
      const lines = diff(before.join('\n'), after.join('\n'));
      const without = (mark) => lines.filter((line) => line[0] !== mark).map((line) => line.slice(1));
      expect(before.join('')).toContain(without('+').join(''));
      expect(after.join('')).toContain(without('-').join(''));
      expect(without('-').length - without('+').length).toBe(after.length - before.length);
    }
});

test('a large file that was rewritten is shown as replaced', () => {
  const numbered = (word) => Array.from({ length: 20_000 }, (_, index) => word + index).join('\n');
  expect(diff(numbered('a'), numbered('b'))).toHaveLength(40_000);
});

test('a mounted file shows no password, and a private one is left out', () => {
  const files = mountedDifferences(mounting('port: 1\npassword: hunter22x'), mounting('port: 2\npassword: hunter22x'));
  expect(files).toEqual([{ file: '/etc/app.conf in web', lines: ['-port: 1', '+port: 2', ' password: (hidden)'] }]);
  expect(mountedDifferences(mounting('port: 1'), mounting({ key: 'private' }))).toEqual([]);
});

test("a plan's sentence names a changed file, and leaves its text to the difference", () => {
  const diffs = fieldDiffs(mounting('port: 1'), mounting('port: 2'));
  expect(diffs.map(fieldSentence)).toEqual(['Change the file /etc/app.conf of web.']);
});

test('a copied file is compared as text, and one that has become private is left out', () => {
  const sourceOf = (text, withheld) => {
    const files = {
      conf: { content: null },
      'conf/a.yml': { content: btoa(text) },
      ...(withheld.length === 0 && { '.env': 'A=1' }),
    };
    return { source: { files }, withheld };
  };
  const files = sourceDifferences(sourceOf('port: 1', []), sourceOf('port: 2', ['.env']));
  expect(files).toEqual([{ file: 'conf/a.yml', lines: ['-port: 1', '+port: 2'] }]);
});
