import { expect, test } from 'vitest';
import { pack } from '#agent/platform/codec/payload.ts';
import { recordOf } from './history.ts';
import { scanProblems } from './problems.ts';

const problemsOf = (record, accepted = []) =>
  scanProblems({
    members: { self: () => ({ aid: 'a', name: 'a' }) },
    state: { file: () => ({ readJson: (parse) => ({ value: parse(record) }) }) },
    store: { raw: { local: { get: () => ({ value: pack(accepted) }) } } },
  });

test('a high-risk finding shows without its details until it is fixed or accepted, and again when it changes', () => {
  const finding = { finding: 'account', what: 'toor', risk: 'high', warning: 'it has the user ID 0', digest: '1' };
  const harmless = [
    { ...finding, what: 'root', warning: undefined },
    { ...finding, what: 'pi', risk: 'medium' },
  ];
  const first = recordOf([finding, ...harmless], undefined, 1);
  const [problem] = problemsOf(first);
  expect(problem.text).toContain('1 high-risk finding');
  expect(JSON.stringify(problem)).not.toContain('toor');
  expect(problemsOf(recordOf(harmless, first, 2))).toEqual([]);
  expect(problemsOf(recordOf([finding], first, 2), problem.risks)).toEqual([]);
  expect(problemsOf(recordOf([{ ...finding, digest: '2' }], first, 2), problem.risks)).toHaveLength(1);
});
