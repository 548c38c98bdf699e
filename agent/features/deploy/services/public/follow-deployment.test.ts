import { expect, test } from 'vitest';
import { followDeployment } from './follow-deployment.ts';

test.each([
  ['goes on once it has one', null, 0],
  ['ends while it has none', 'pi is offline', 1],
])('following a deployment that lacked a node %s', async (_, unplaced, unreadPhases) => {
  const deployment = { name: 'notes', id: '1', version: 'v', request: null, error: null, progress: [] };
  const phases = [{ phase: 'rolling-out', unplaced: 'pi is offline' }, { phase: 'done' }];
  const view = { unplaced, replicas: [] };
  const client = { call: (method) => (method === 'services.list' ? [view] : { ...deployment, ...phases.shift() }) };
  const { waiting } = await followDeployment(client, deployment, { signal: new AbortController().signal }, {});
  expect(phases).toHaveLength(unreadPhases);
  expect(waiting).toBe(unplaced === null ? undefined : view);
});
