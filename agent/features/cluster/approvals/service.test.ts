import { expect, test } from 'vitest';
import { start } from './service.ts';

test('listing dependants lets the event loop run between two features', async () => {
  const steps = [];
  const features = ['first', 'second'].map((name) => ({
    name,
    contract: async () => {
      steps.push(`load ${name}`);
      setImmediate(() => steps.push('turn'));
      return { contract: { api: { [`${name}.dependants`]: {} } } };
    },
  }));
  const api = { call: async (method) => [{ what: method }] };
  const service = start({ as: () => ({ features, api }) });
  expect(await service.api['approvals.all-dependants']({}, {})).toEqual([
    { what: 'first.dependants' },
    { what: 'second.dependants' },
  ]);
  expect(steps.slice(0, 3)).toEqual(['load first', 'turn', 'load second']);
});
