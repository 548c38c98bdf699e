import { expect, test } from 'vitest';
import { stub } from '#test/kit/stub.ts';
import { DataDisk } from './data-disk.ts';

test('a stored choice without a path is not taken for a disk', () => {
  const readJson = (parse) => {
    try {
      return { condition: 'intact', value: parse({ id: 'disk' }) };
    } catch {
      return { condition: 'damaged' };
    }
  };
  const file = ({ name }) => stub({ readJson: name === 'data-disk.json' ? readJson : () => ({}) });
  expect(new DataDisk('/state', { file }, () => 'node').choice).toBeUndefined();
});
