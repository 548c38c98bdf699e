import { PassThrough } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { systemClock } from '#agent/platform/time/clock.ts';
import { PLUGIN_LIMITS } from '../model/limits.ts';
import { HostProcess } from './host-process.ts';

test('the watchdog spares a plugin that loads slowly, and kills it if it hangs afterwards', async () => {
  using every = vi.spyOn(systemClock, 'every').mockReturnValue({ unref: vi.fn() });
  const { promise: exited, resolve } = Promise.withResolvers();
  const child = {
    stdout: new PassThrough(),
    stderr: new PassThrough(),
    exited,
    limitCpu: vi.fn(),
    stop: vi.fn(() => resolve(137)),
  };
  const onCrash = vi.fn();
  const host = new HostProcess({ prepared: { tier: 3, startHost: () => child, dispose: vi.fn() }, onCrash });
  const [[intervalMs, ping]] = every.mock.calls;
  const staySilent = () => {
    for (let ms = 0; ms <= PLUGIN_LIMITS.watchdogMs; ms += intervalMs) ping();
  };

  const loaded = host.load({ skills: {}, queries: {} }, 'attic', new AbortController().signal);
  child.stdout.write('{"type":"booted"}\n');
  await setImmediate();
  staySilent();
  child.stdout.write('{"type":"result","id":0}\n');
  await loaded;
  ping();
  expect(child.stop).not.toHaveBeenCalled();

  staySilent();
  await setImmediate();
  expect(onCrash).toHaveBeenCalledWith('it did not respond for 30 s');
});
