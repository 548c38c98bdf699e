import { expect, test } from 'vitest';
import { scheduleProblems } from './problems.ts';

const failing = (name, failure) => ({ name, container: 'web', next: 0, last: { at: 0, failure } });

test('commands that fail with the same error share one problem', () => {
  const alike = Array.from({ length: 12 }, (_, index) => failing(`job${index}`, 'no db'));
  const problems = scheduleProblems('cron', [...alike, failing('dump', 'disk full'), failing('ok', undefined)], 'a');
  expect(problems.map(({ text }) => text)).toEqual([
    expect.stringMatching(/^the scheduled commands job0, .* more of cron have failed .*: no db$/),
    expect.stringMatching(/^the scheduled command dump of cron has failed .*: disk full$/),
  ]);
});
