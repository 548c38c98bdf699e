import { expect, test } from 'vitest';
import { lossProblems, unreplicatedOn } from './losses.ts';

test('a loss holds up the removal of its node until another node has its changes', () => {
  const record = { loss: { node: 'b', snapshot: '1-2-20' } };
  const holdingsWith = (setAside) => {
    const entries = [{ key: 'db', value: { ...record, setAside } }];
    const parts = {
      sets: { local: { list: () => ({ entries }) } },
      platform: { members: { list: () => [{ aid: 'b', name: 'b' }] } },
    };
    return unreplicatedOn(parts, 'b');
  };
  expect(holdingsWith([])).toMatchObject([{ kind: 'snapshot', name: 'db' }]);
  expect(holdingsWith([{ node: 'b', snapshot: '1-5-30-unreplicated' }])).toEqual([]);
});

function problemAfterTakeover({ liveness = 'up', setAside = [] as object[] }) {
  const loss = { node: 'b', since: 20_000, maxMs: 1, until: null, snapshot: '1-2-20', mayLackFilesBeside: true };
  const member = { aid: 'b', name: 'b', liveness };
  const members = { list: () => [member], get: () => member, online: () => (liveness === 'up' ? [member] : []) };
  const parts = { platform: { members, store: { raw: { local: new Map() } } } };
  return lossProblems(parts, [{ key: 'db', value: { loss, waitMs: 0, setAside } }])[0];
}

test.each(['up', 'down'])(
  'a loss of files beside a mounted file has no earliest time while its node is %s',
  (liveness) => {
    const { text, plain, summary } = problemAfterTakeover({ liveness });
    for (const statement of [text, plain.data]) expect(statement).toMatch(/beside a mounted file.*however old/);
    expect(summary).toBeUndefined();
  },
);

test('the advice for files beside a mounted file names their container, and a snapshot only if one exists', () => {
  const { next } = problemAfterTakeover({});
  expect(next).toContain('robonet_kept.db.');
  expect(next).not.toContain('snapshot');
  const kept = { node: 'b', snapshot: '1-5-30-unreplicated', volumes: ['data'], bytes: 1 };
  expect(problemAfterTakeover({ setAside: [kept] }).next).toMatch(/robonet_kept\.db\..*--snapshot 1-5-30-unreplicated/);
});
