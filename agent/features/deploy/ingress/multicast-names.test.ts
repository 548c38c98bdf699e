import { EventEmitter } from 'node:events';
import { decode, encode } from 'dns-packet';
import { expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '#agent/platform/time/clock.ts';
import { MulticastNames } from './multicast-names.ts';

const { createSocket } = vi.hoisted(() => ({ createSocket: vi.fn() }));
vi.mock('node:dgram', () => ({ createSocket }));

/** Names on a LAN under a fake clock. `log` has each probe and each result, with its time. */
function stage() {
  vi.useFakeTimers({ now: 0 });
  const mono = vi.spyOn(systemClock, 'mono').mockImplementation(() => Date.now());
  const log = [];
  const socket = Object.assign(new EventEmitter(), {
    bind: () => socket.emit('listening'),
    send: (bytes) => log.push(`${Date.now()} probe ${decode(bytes).questions[0].name}`),
  });
  for (const name of ['close', 'addMembership', 'setMulticastInterface', 'setMulticastTTL', 'setTTL'])
    socket[name] = vi.fn();
  createSocket.mockReturnValue(socket);
  const names = new MulticastNames(() => 'mesh');
  onTestFinished(async () => {
    await names.close();
    mono.mockRestore();
    vi.useRealTimers();
  });
  const lans = [{ address: '10.0.0.1', contains: () => true }];
  const probe = (name, method = 'probe') =>
    void names[method](lans, name).then((holder) => log.push(`${Date.now()} ${holder ?? 'free'}`));
  return { log, socket, probe };
}

test('a name is free after three probes and their full waits, and no later', async () => {
  const { log, probe } = stage();
  probe('a.local');
  await vi.advanceTimersByTimeAsync(2_000);
  expect(log).toEqual(['0 probe a.local', '250 probe a.local', '500 probe a.local', '750 free']);
});

test("a second name does not shorten the first one's waits", async () => {
  const { log, probe } = stage();
  probe('a.local');
  await vi.advanceTimersByTimeAsync(100);
  probe('b.local');
  await vi.advanceTimersByTimeAsync(2_000);
  expect(log.filter((line) => !line.includes('b.local'))).toEqual([
    '0 probe a.local',
    '250 probe a.local',
    '500 probe a.local',
    '750 free',
    '1000 free',
  ]);
});

test('a response to the last probe is reported when it arrives', async () => {
  const { log, socket, probe } = stage();
  probe('a.local');
  await vi.advanceTimersByTimeAsync(740);
  const response = encode({ type: 'response', answers: [{ type: 'A', name: 'a.local', ttl: 5, data: '10.0.0.9' }] });
  socket.emit('message', response, { address: '10.0.0.9', port: 5353 });
  await vi.advanceTimersByTimeAsync(2_000);
  expect(log.at(-1)).toBe('740 10.0.0.9');
});

test('`probeOnce` returns after the wait for its first probe, and the other probes still follow', async () => {
  const { log, probe } = stage();
  probe('a.local', 'probeOnce');
  await vi.advanceTimersByTimeAsync(300);
  probe('a.local', 'probeOnce');
  await vi.advanceTimersByTimeAsync(2_000);
  expect(log).toEqual(['0 probe a.local', '250 probe a.local', '250 free', '300 free', '500 probe a.local']);
});

test('`probeOnce` reports a response to its first probe', async () => {
  const { log, socket, probe } = stage();
  probe('a.local', 'probeOnce');
  await vi.advanceTimersByTimeAsync(240);
  const response = encode({ type: 'response', answers: [{ type: 'A', name: 'a.local', ttl: 5, data: '10.0.0.9' }] });
  socket.emit('message', response, { address: '10.0.0.9', port: 5353 });
  await vi.advanceTimersByTimeAsync(2_000);
  expect(log.at(-1)).toBe('240 10.0.0.9');
});
