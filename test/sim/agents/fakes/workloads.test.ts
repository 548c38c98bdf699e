import { afterAll, test, vi } from 'vitest';
import { createMachine } from '#agent/platform/machine/machine.ts';
import { DIGEST, VOLUME, workloadCases } from '#test/conformance/workloads.ts';
import { faultlessHost } from './host.ts';
import { memoryFiles } from './programs.ts';
import { FakeWorkloads } from './workloads.ts';

vi.useFakeTimers();
afterAll(() => vi.useRealTimers());

const volume = memoryFiles();
const host = faultlessHost((path) => (path === VOLUME ? volume : undefined));
const fakes = new FakeWorkloads(host, (context) => {
  const { WORD, EXIT } = context.environment;
  const data = context.volumes.get('/data');
  data?.write('starts', `${data.read('starts') ?? ''}${WORD} `);
  if (EXIT !== undefined) context.exit(Number(EXIT));
  return { isHealthy: () => data?.read('sick') === undefined, onEnd: () => undefined };
});
fakes.manager.images.add(DIGEST);

const cases = workloadCases({
  startAgent: () => createMachine((port) => fakes.open(port)),
  sleep: (ms) => vi.advanceTimersByTimeAsync(ms),
  isReached: async (port) => fakes.reach(port) !== undefined,
});

test.each(Object.entries(cases))('%s', (_name, run) => run());
