import { expect, test } from 'vitest';
import { LocalFiles } from './local-files.ts';

test('files in /proc are not read, because some never end', () => {
  const path = '/proc/self/fdinfo/0';
  const local = new LocalFiles('/root');
  expect(local.read(path)).toEqual({ kind: 'text', text: '' });
  local.addCopy({ path } as never);
  expect(local.files.get(path)).toMatchObject({ content: '' });
  local.files.clear();
  local.addOwnerFiles('/proc/self/fdinfo', 1000);
  expect(local.files.get(path)).toMatchObject({ content: '' });
});
