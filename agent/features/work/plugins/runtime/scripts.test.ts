import { expect, test } from 'vitest';
import { sha256 } from '../package/package.ts';
import { Scripts } from './scripts.ts';

test('a script does not run if the approvers were shown another beginning', () => {
  const platform = {
    config: { read: () => ({ scripts: true }) },
    members: { find: () => ({}) },
    node: { record() {} },
  };
  const scripts = new Scripts(platform, { check() {} });
  scripts.allow({ digest: sha256('date; id'), nodes: 'a', start: 'date' }, 'b');
  expect(() => scripts.start('date; id')).toThrow('not allowed to run here');
});
