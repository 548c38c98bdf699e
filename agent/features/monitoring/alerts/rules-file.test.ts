import { expect, test } from 'vitest';
import { commands } from './commands.ts';
import { alertSettings, OPERATORS } from './records.ts';
import { parseCondition, readRulesFile } from './rules-file.ts';
import { NO_SETTINGS, rulesOf } from './rules.ts';

const members = ['attic', 'nas'].map((name) => ({ name, aid: `rn1${name}` }));
const read = (text) => ({ settings: NO_SETTINGS, problems: [], ...readRulesFile(text, members) });

test('the example in the help is valid', () => {
  const { description } = commands[0]!.commands[0]!.verbs!.find(({ name }) => name === 'apply')!;
  const { settings } = read(description!.split('\n\n')[1]);
  expect(alertSettings.parse(settings).receivers.map(({ kind }) => kind)).toEqual([
    'ntfy',
    'webhook',
    'command',
    'discord',
    'slack',
    'gotify',
    'telegram',
    'email',
  ]);
  expect(rulesOf(settings).at(-1)).toMatchObject({
    when: { metric: 'cpu', threshold: 90 },
    forMs: 600_000,
    on: ['rn1attic'],
  });
  expect(rulesOf(settings).map(({ name }) => name)).not.toContain('heat');
});

test('a rule with a default name changes only what it sets', () => {
  const rules = rulesOf(read('rules:\n- name: disk-filling\n  when: disk > 80%').settings).filter(
    ({ name }) => name === 'disk-filling',
  );
  expect(rules).toMatchObject([{ when: { threshold: 80 }, forMs: 300_000, summary: 'Disk nearly full' }]);
});

test.each([
  ['rules:\n- name: a\n  when: cpuu > 9', 3, 'did you mean cpu?'],
  ['rules:\n- name: a\n  when: cpu is high', 3, 'such as cpu > 90'],
  ['rules:\n- name: a\n  when: cpu > 9 and load > 2', 3, 'one condition'],
  ['rules:\n- name: a\n  when: memory > 2048', 3, 'percentage'],
  ['rules:\n- name: a\n  when: cpu > 9\n  for: soon', 4, 'soon'],
  ['rules:\n- name: a\n  when: cpu > 9\n  on: [atic]', 4, 'did you mean attic?'],
  ['rules:\n- name: a\n  when: cpu > 9\n- name: a\n  when: cpu > 8', 4, 'already'],
  ['rules:\n- name: a', 2, 'needs a condition'],
  ['rules:\n- name: node-down\n  when: cpu > 9', 3, 'built in'],
  ['receivers:\n- webhook: nas/hook', 2, 'http://'],
  ['receivers:\n- ntfy: https://ntfy.sh', 2, 'topic'],
  ['receivers:\n- severity: critical', 2, 'exactly one'],
  ['\ndisable: [heet]', 2, 'did you mean heat?'],
  ['\n', 1, 'empty'],
  ['repeat: 5s', 1, 'at least 1m'],
])('%j is refused at line %i', (text, line, message) => {
  expect(read(text).problems).toEqual([expect.objectContaining({ line, text: expect.stringContaining(message) })]);
});

test('conditions read the same with any operator, spacing and unit', () => {
  const cases = [
    ['cpu', '90.5 %', 90.5],
    ['temperature', '70°C', 70],
    ['network_in', '2 MiB/s', 2 ** 21],
    ['power', '5W', 5],
  ] as const;
  for (const [metric, typed, threshold] of cases)
    for (const operator of OPERATORS)
      for (const space of ['', ' ', '\t ']) {
        const text = [metric.toUpperCase(), operator, typed].join(space);
        expect(parseCondition(text), text).toEqual({ kind: 'value', value: { metric, operator, threshold } });
        for (let length = 0; length <= text.indexOf(operator); length += 1)
          expect(parseCondition(text.slice(0, length)).kind).toBe('problem');
      }
});
