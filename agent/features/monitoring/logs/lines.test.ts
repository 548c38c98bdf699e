import { expect, test } from 'vitest';
import { HOUR } from '#core/time/time.ts';
import { gapsOf, inOrder, mergeShared } from './lines.ts';
import { maskCredentials } from './public/credentials.ts';
import { formatLocal, parseMoment } from '#agent/cli/moment.ts';

const line = (node, run, sequence, at) => ({ aid: node, node, run, sequence, at }) as never;

test('a node that catches up adds no events, and a repeated change stays two', () => {
  const event = (code, node, at) => ({ code, text: code, node, at }) as never;
  const lines = [
    ...[
      event('WORKFLOW_SAVED', 'a', 0),
      event('COMMAND_DONE', 'a', 1),
      event('MEMBER_DOWN', 'a', 2),
      event('WORKFLOW_SAVED', 'a', 3),
    ],
    ...['WORKFLOW_SAVED', 'COMMAND_DONE', 'MEMBER_DOWN', 'WORKFLOW_SAVED', 'COMMAND_DONE'].map((code) =>
      event(code, 'b', HOUR),
    ),
  ];
  expect(mergeShared(lines).map(({ line: { code }, nodes }) => `${code} ${nodes.join('')}`)).toEqual([
    'WORKFLOW_SAVED ab',
    'COMMAND_DONE ab',
    'MEMBER_DOWN a',
    'WORKFLOW_SAVED ab',
    'MEMBER_DOWN b',
  ]);
});

test('lines keep their order when a clock is set back, and restarts and silent nodes leave gaps', () => {
  const lines = inOrder([line('a', 'x', 2, 50), line('b', 'y', 1, 10), line('a', 'x', 1, 900), line('b', 'z', 1, 70)]);
  expect(lines.map(({ node, sequence }) => node + sequence)).toEqual(['b1', 'a1', 'a2', 'b1']);
  expect(gapsOf(lines, ['a'])).toEqual([
    { node: 'b', from: 10, to: 70 },
    { node: 'a', from: 50, to: null },
  ]);
});

test.each([
  'join rnj1.hunter2',
  'curl -H "Authorization: Bearer hunter2"',
  'https://me:hunter2@nas/',
  'DB_PASSWORD="x hunter2"',
  'up --token hunter2',
  '/x?api_key=hunter2&a',
])('%s is masked', (text) => expect(maskCredentials(text)).not.toContain('hunter2'));

test('a printed time reads back, and a time of day is the latest one', () => {
  const now = new Date(2026, 2, 1, 2, 0).getTime();
  for (let at = now; at > now - 23 * HOUR; at -= 1_234_567)
    for (const text of [formatLocal(at), formatLocal(at).slice(11)])
      expect(parseMoment(text, now)).toMatchObject({ value: at });
  expect(parseMoment('3:12', now)).toMatchObject({ value: new Date(2026, 1, 28, 3, 12).getTime() });
  expect(parseMoment('2026-01-01 03:12:00Z', now)).toMatchObject({ value: Date.UTC(2026, 0, 1, 3, 12) });
  expect(parseMoment('2h ago', now)).toMatchObject({ value: now - 2 * HOUR });
  for (const text of ['', '25:00', '2026-13-01', 'last night'])
    expect(parseMoment(text, now).kind, text).toBe('problem');
});
