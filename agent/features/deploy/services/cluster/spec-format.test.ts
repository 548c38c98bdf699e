import { expect, test } from 'vitest';
import { SPEC_FORMAT } from '../public/spec.ts';
import { requireReadable } from './spec-format.ts';

const besideAgent = (specFormat) => ({
  platform: { members: { online: () => [{ aid: 'b', name: 'attic', voter: true }] } },
  nodes: { reports: () => async () => ({ specFormat }) },
});

test('refuses a new option while a voter reads only an earlier format', async () => {
  const check = (format, option) => requireReadable(besideAgent(format), 'dns', { on: [] }, option);
  await expect(check(SPEC_FORMAT - 1, 'a new option')).rejects.toThrow(
    'dns has a new option, for which the agent on attic is too old',
  );
  await expect(check(SPEC_FORMAT, 'a new option')).resolves.toBeUndefined();
});

test('accepts the options of the previous release beside its agents', async () => {
  const spec = { on: [], failover: 'always', containers: { web: { mounts: [{ type: 'share' }] } } };
  await expect(requireReadable(besideAgent(7), 'films', spec)).resolves.toBeUndefined();
});
