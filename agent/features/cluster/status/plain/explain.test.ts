import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { plainText } from '#agent/features/cluster/status/public/plain.ts';
import { withPlainWords } from './explain.ts';
import { WORDINGS } from './sentences.ts';
import { UNAFFECTED, UNKNOWN } from './wording.ts';

const attic = { aid: 'a', name: 'attic' };
const NOTHING = { volumes: [], others: [] };
const waiting = (service, spare) => ({ code: 'VOLUME_WAITING', service, isOutage: true, spare });
const copy = (behindMs) => ({ kind: 'copy', node: 'shed', at: 0, behindMs });

function explained(cause, consequences = [], held?) {
  const root = { node: attic, problem: { text: 'it broke', ...cause } };
  const others = consequences.map((problem) => ({ node: null, problem: { text: '', ...problem }, causes: [root] }));
  return withPlainWords([root, ...others], { self: 'shed', onlyCopies: new Map(held && [['a', held]]) })[0].plain;
}

test('an offline node is said with its effect, the age of the copy and a step', () => {
  const plain = explained({ code: 'NODE_DOWN' }, [waiting('notes', copy(1_200))], { volumes: ['notes'], others: [] });
  expect(plainText(plain)).toBe(
    'attic is offline, so notes is down. shed has its data from 2 seconds before. Check the power and network of attic.',
  );
});

test('a release that was undone calls the data safe only while no loss is reported', () => {
  const undone = { node: null, problem: { code: 'UPDATE_STOPPED', text: 'it failed', plain: { data: 'It is safe.' } } };
  const loss = { node: null, problem: { code: 'VOLUME_CHANGES_LOST', service: 'notes', text: 'it failed over' } };
  const dataOf = (...problems) => withPlainWords(problems, { self: 'shed', onlyCopies: new Map() })[0].plain.data;
  expect([dataOf(undone), dataOf(undone, loss)]).toEqual(['It is safe.', UNKNOWN]);
});

test.each([
  [
    'the oldest copy counts',
    [waiting('a', copy(0)), waiting('b', copy(300_000))],
    NOTHING,
    'their data from 5 minutes',
  ],
  ['a copy of unknown lag has its date', [waiting('a', copy())], NOTHING, 'from 1970-01-01 00:00:00Z'],
  [
    'one copy does not speak for another app',
    [waiting('a', copy(0)), waiting('b', { kind: 'none' })],
    NOTHING,
    /the data of a from.*the data of b now, and no backup/,
  ],
  [
    'a copy does not cover a host folder',
    [waiting('a', copy(0))],
    { volumes: ['a'], others: ['a'] },
    'Some data of a may be only on attic',
  ],
  [
    'volumes are named until their copies are compared',
    [waiting('a')],
    { volumes: ['a'], others: [] },
    'may be only on attic',
  ],
  ['unread holdings may be the only copy', [waiting('a', copy(0))], undefined, 'only on attic is out of reach'],
  [
    'a loss is said beside a copy',
    [waiting('a', copy(0)), { code: 'VOLUME_CHANGES_LOST', service: 'b' }],
    NOTHING,
    'may be lost',
  ],
])('no false reassurance: %s', (_, consequences, held, statement) => {
  expect(explained({ code: 'NODE_DOWN' }, consequences, held).data).toMatch(statement);
});

test('data is unaffected only if that holds for every consequence', () => {
  const harmless = { code: 'PROXY_LIMITED' };
  expect(explained(harmless).data).toBe(UNAFFECTED);
  expect(explained(harmless, [{ code: 'OF_A_NEWER_AGENT' }]).data).toBe(UNKNOWN);
  expect(explained(harmless, [{ code: 'DISK_FULL' }]).data).toBe('New data may not be saved there.');
});

test('a report that lacks a value of the wording keeps its own text', () => {
  expect(explained({ code: 'BACKUP_FAILED', text: 'the {backup} failed' }).headline).toBe(
    'On attic, the {backup} failed.',
  );
});

test('no wording has jargon, a command or an unknown placeholder', () => {
  const wrong = /voter|quorum|replica|lease|`|\{(?!(?:nodes|apps|self|text|title|[\w ]+\|[\w ]+)\})/i;
  expect([...WORDINGS.values()].flat().filter((template) => wrong.test(template))).toEqual([]);
});

test('every code of a problem has a wording', () => {
  const events = ['ALERT_RULES_CHANGED', 'COLONIZE_BEGAN', 'COLONIZE_ENDED'];
  const sources = globSync(join(import.meta.dirname, '../../../../**/*.ts'))
    .filter((path) => !path.endsWith('.test.ts'))
    .map((path) => readFileSync(path, 'utf8'))
    .filter((source) => /\bProblem\b|\.raise\(/.test(source));
  const code = /(?<=(?:(?<!record\(\{\s+)code:|code =|CODE =|problem\(|warning\()\s*')[A-Z]+_[A-Z_]+(?=')/g;
  const codes = new Set(sources.flatMap((source) => source.match(code) ?? []));
  expect(codes.size).toBeGreaterThan(100);
  expect([...codes].filter((each) => !WORDINGS.has(each) && !events.includes(each))).toEqual([]);
});
