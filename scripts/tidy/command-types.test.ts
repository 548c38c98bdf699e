import { expect, test } from 'vitest';
import { checkCommandTypes } from './command-types.ts';

const VERB = 'core/node/command-line/verb.ts';
const FEATURE = 'agent/features/work/clock';

/** Each file imports the next. */
const problemsOf = (...chain) =>
  checkCommandTypes(
    new Map(chain.map((path, index) => [path, index + 1 < chain.length ? `import '#${chain[index + 1]}';` : ''])),
  ).problems;

test.each(['feature.ts', 'worker/main.ts'])('finds the types behind a helper of %s', (root) => {
  expect(problemsOf(`${FEATURE}/${root}`, `${FEATURE}/helper.ts`, VERB)).toEqual([
    expect.stringContaining(`${root} → ${FEATURE}/helper.ts → ${VERB}`),
  ]);
});

test('finds an agent that runs a command', () => {
  expect(
    problemsOf(`${FEATURE}/feature.ts`, `${FEATURE}/service.ts`, `${FEATURE}/clock-command.ts`, VERB),
  ).toHaveLength(1);
});

test('accepts a command and its helper', () => {
  expect(problemsOf(`${FEATURE}/feature.ts`, `${FEATURE}/commands.ts`, `${FEATURE}/helper.ts`, VERB)).toEqual([]);
});
