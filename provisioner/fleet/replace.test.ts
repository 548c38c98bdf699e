import { expect, test } from 'vitest';
import { createReplacer } from './replace.ts';

const SAME_BOARD = { hostname: 'raspberrypi', name: 'raspberrypi', macs: ['98:fe:54:00:00:01'] };

async function run({
  flag = false,
  agrees = false,
  dryRun = false,
  liveness = 'down',
  hostname = 'Attic.lan',
  name = 'Attic-bbbb',
  refusal = null,
  onlyCopies = null,
  macs = [],
  failures = [],
  request = null,
}) {
  const own = { name, fingerprint: 'BBBB', aid: 'new', liveness: 'up', capabilities: { macs } };
  const nodes = [
    { name: 'attic', fingerprint: 'AAAA', aid: 'old', liveness, capabilities: { macs } },
    ...(dryRun ? [] : [own]),
  ];
  const closed = [];
  const restored = [];
  const notes = [];
  const announced = Promise.withResolvers();
  if (request === null) announced.resolve();
  const sponsor = {
    waitingRequests: () => Promise.resolve([request]),
    nodes: () => Promise.resolve(nodes),
    sees: () => Promise.resolve({ ...own, name: 'attic' }),
    onlyCopiesOn: () => Promise.resolve(onlyCopies),
    dependenciesOf: () => Promise.resolve(['Lost: only attic can decrypt the secret db.']),
    planRestore: () => Promise.resolve(['close attic']),
    restore: (aid) => announced.promise.then(() => (restored.push(aid), failures)),
    close: (...both) => Promise.resolve(refusal ?? (closed.push(both.slice(0, 2)), null)),
  };
  const note = (text) => {
    notes.push(text);
    if (text.startsWith('Waiting for approval')) announced.resolve();
  };
  const host = { label: 'pi', hostname, fingerprint: dryRun ? null : 'BBBB', note };
  const result = await createReplacer(flag, () => Promise.resolve(agrees), dryRun).replace(sponsor, host);
  return { result, closed, restored, note: notes.join() };
}

test.each([{ flag: true }, { agrees: true }])(
  'with %o, a host takes the name of an offline member',
  async (options) => {
    expect(await run(options)).toMatchObject({ result: 'attic', closed: [['old', 'new']], restored: ['new'] });
    expect(await run({ ...options, ...SAME_BOARD })).toMatchObject({ result: 'attic', restored: ['new'] });
  },
);

test.each([
  [{}, 'robonet node close attic --replaced-by Attic-bbbb'],
  [SAME_BOARD, 'robonet node restore raspberrypi'],
  [{ ...SAME_BOARD, flag: true, liveness: 'up' }, 'replaces no member'],
  [{ agrees: true, liveness: 'up' }, /^$/],
  [{ flag: true, dryRun: true }, 'would replace attic (AAAA)'],
  [{ flag: true, dryRun: true }, 'Lost: only attic can decrypt the secret db'],
  [{ flag: true, dryRun: true, onlyCopies: 'attic has data' }, 'attic has data; keep its disks'],
  [{ flag: true, hostname: 'attic-2', name: 'attic-2' }, 'replaces no member'],
  [{ flag: true, name: 'shed' }, 'replaces no member'],
])('with %o, no identity is closed', async (options, note) => {
  expect(await run(options)).toEqual({
    result: undefined,
    closed: [],
    restored: [],
    note: expect.stringMatching(note instanceof RegExp ? note : RegExp.escape(note)),
  });
});

test('a replacement that was asked for and did not happen is an error', async () => {
  await expect(run({ flag: true, liveness: 'suspect' })).rejects.toThrow('attic, which is online');
  await expect(run({ agrees: true, refusal: 'no quorum' })).rejects.toThrow('was not confirmed: no quorum');
});

test('names the request for which the restore waits', async () => {
  expect((await run({ flag: true, request: '3fa9c2d1' })).note).toContain('robonet approve 3fa9c2d1');
});

test('a partial restore is an error, on the same board and on another', async () => {
  const partial = { flag: true, failures: ['Not restored: notes'] };
  await expect(run({ ...partial, ...SAME_BOARD })).rejects.toThrow('partly restored');
  await expect(run(partial)).rejects.toThrow('partly restored');
});
