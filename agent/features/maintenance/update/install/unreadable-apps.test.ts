import { expect, test, vi } from 'vitest';
import { refuseUnreadableApps } from './unreadable-apps.ts';

vi.mock('#agent/features/deploy/services/public/new-options.ts', () => ({ newOptionOf: (spec) => spec.newOption }));

const services = [
  { name: 'plain', spec: {} },
  { name: 'notes', spec: { newOption: 'a new option' } },
];
const rollBackTo = (version) =>
  refuseUnreadableApps({ version: '1.10.1' }, { version }, { call: async () => services }, AbortSignal.any([]));

test('a rollback names the apps that the earlier release cannot read', async () => {
  await expect(rollBackTo('1.9.0')).rejects.toThrow('cannot run notes (a new option)');
  await rollBackTo('1.10.0');
  await rollBackTo('1.11.0');
});
