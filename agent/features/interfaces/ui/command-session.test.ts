import { setImmediate } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { CommandSession } from './command-session.ts';

const { clients } = vi.hoisted(() => ({ clients: [] }));
vi.mock('#agent/cli/connection.ts', () => {
  const connect = () => {
    const client = { path: '', call: vi.fn(async () => ({ nodes: [] })), remote: vi.fn(async () => undefined) };
    clients.push(client);
    return client;
  };
  return { clientFor: connect, selectClient: connect };
});

test('a refresh that fails does not cut off a click that is under way', async () => {
  const session = await CommandSession.open({}, { env: {} });
  const [first] = clients;
  const destroy = vi.fn();
  first.remote.mockResolvedValue({ member: 'attic', agent: { destroy } });
  const answer = Promise.withResolvers();
  const click = session.protect(answer.promise);

  first.call.mockRejectedValue(new Error('too slow'));
  await expect(session.status()).rejects.toThrow('too slow');
  await setImmediate();
  expect([session.client === first, destroy.mock.calls.length]).toEqual([false, 0]);

  answer.reject(new Error('guest is a viewer'));
  await expect(click).rejects.toThrow('guest is a viewer');
  await setImmediate();
  expect(destroy).toHaveBeenCalledOnce();
});

test('a session leaves a node that is no longer a member', async () => {
  const session = await CommandSession.open({}, { env: {} });
  const removed = session.client;
  removed.remote.mockResolvedValue({ member: 'attic', meshId: 'home', agent: { destroy: vi.fn() } });
  removed.call.mockResolvedValue({ state: 'refused', mesh: { id: 'home' }, nodes: [] });
  await expect(session.status()).rejects.toThrow('attic is no longer a member');
  expect(session.client).not.toBe(removed);
});
