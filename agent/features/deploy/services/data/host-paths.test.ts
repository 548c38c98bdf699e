import { expect, test, vi } from 'vitest';
import { HOST_PATHS } from './host-paths.ts';

vi.mock('node:fs/promises', async (original) => ({
  ...(await original()),
  stat: () => Promise.reject(Object.assign(new Error('denied'), { code: 'EACCES' })),
}));

test.each([
  ['folder', import.meta.dirname],
  ['file', import.meta.filename],
  ['missing', `${import.meta.dirname}/absent`],
])('a path that the agent may not read is looked up as root: %s', async (kind, path) => {
  expect(await HOST_PATHS.linux().kindOf(path)).toBe(kind);
});
