import { expect, test } from 'vitest';
import { describeReturnedFiles } from './returned-files.ts';

const FILE = { isFile: true, state: 'returned', path: '/p/app.db' };

test('a removal names the earlier file and the journal of a returned database', () => {
  const texts = describeReturnedFiles([{ ...FILE, original: '/p/app.db.before-robonet', journal: '/p/app.db-wal' }]);
  expect(texts.join(' ')).toMatch(/earlier one is \/p\/app.db.before-robonet\..*changes are in \/p\/app.db-wal/);
});

test('a removal says nothing of a file that has stayed as it was', () => {
  expect(describeReturnedFiles([FILE])).toEqual([]);
});
