import { expect, test } from 'vitest';
import { SavedLogs } from './saved-logs.ts';

test('lines survive a reboot once and unchanged, and a quiet app causes no writes', async () => {
  const line = (text, container = 'web') => ({ at: 1, text, cursor: `at ${text.length}`, container });
  const writes = [];
  let journal = [line('key hunter22')];
  let now = 0;
  const platform = {
    clock: { mono: () => now },
    state: {
      file: () => ({
        readJson: (parse) => ({ value: parse(writes.at(-1) ?? []) }),
        writeJson: (lines) => writes.push(JSON.parse(JSON.stringify(lines))),
      }),
    },
    workloads: { services: { hasSystemd: () => true, isSystemStopping: async () => true, logs: () => journal } },
  };
  const logs = new SavedLogs({ platform });
  const read = async (lines, after?, container?) =>
    (await logs.read('shop', { lines, after, container })).map(({ text }) => text);
  const report = { replicas: [{ name: 'shop', version: '1' }] };
  for (; now < 1e7; now += 1e6) await logs.round(report);
  expect(writes).toHaveLength(1);
  const beforePowerCut = journal;
  journal = [line('started')];
  expect(await read(9)).toEqual(['key hunter22', expect.stringContaining('may be missing'), 'started']);
  journal = beforePowerCut;
  journal.push(line('last', 'db'));
  await logs.close(report);
  expect(await read(9)).toHaveLength(2);

  journal = [line('started')];
  expect(await read(9)).toEqual(['key hunter22', 'last', 'started']);
  const fromStart = await logs.read('shop', { lines: 1, isFromStart: true });
  expect(fromStart.map(({ text }) => text)).toEqual(['key hunter22', 'last', 'started']);
  expect(await read(2, undefined, 'web')).toEqual(['key hunter22', 'started']);
  expect(await read(9, (await logs.read('shop', { lines: 9 }))[1].cursor)).toEqual(['started']);
});
