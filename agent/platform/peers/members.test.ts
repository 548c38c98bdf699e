import { expect, onTestFinished, test, vi } from 'vitest';
import { statusReaders } from '#test/kit/status-readers.ts';
import { Members } from './members.ts';

test('a member that this incarnation has not heard of has failed only after ten seconds', () => {
  vi.useFakeTimers();
  onTestFinished(() => vi.useRealTimers());
  const self = { aid: 'self', self: true, liveness: 'up', incarnation: 1 };
  const nodes = [
    self,
    { aid: 'unheard', liveness: 'down' },
    { aid: 'lost', liveness: 'up' },
    { aid: 'up', liveness: 'up' },
  ];
  const status = () => ({ state: 'member', mesh: {}, self: { ...self }, nodes });
  const members = new Members({ ...statusReaders(status), onEvent: () => () => {} });
  const failedAfter = (ms) => {
    vi.advanceTimersByTime(ms);
    return ['unheard', 'lost', 'up', 'stranger'].filter((aid) => members.hasFailed(aid));
  };
  expect(failedAfter(0)).toEqual([]);
  nodes[2].liveness = 'down';
  expect([failedAfter(1_000), failedAfter(8_000), failedAfter(1_000)]).toEqual([
    ['lost'],
    ['lost'],
    ['unheard', 'lost'],
  ]);
  self.incarnation = 2;
  expect([failedAfter(1_000), failedAfter(10_000)]).toEqual([[], ['unheard', 'lost']]);
});

test.each(['VOTERS_CHANGED', 'QUORUM_REPAIRED', 'LEDGER_FOLLOWED'])('%s renews the voters at once', (code) => {
  vi.useFakeTimers();
  onTestFinished(() => vi.useRealTimers());
  let self = { aid: 'self', self: true, liveness: 'up', voter: true };
  const onEvent = vi.fn();
  const members = new Members({
    ...statusReaders(() => ({ state: 'member', mesh: {}, self, nodes: [self] })),
    onEvent,
  });
  expect(members.list()).toMatchObject([{ voter: true }]);
  self = { ...self, voter: false };
  const [listener] = onEvent.mock.lastCall;
  listener({ code });
  expect(members.list()).toMatchObject([{ voter: false }]);
});
