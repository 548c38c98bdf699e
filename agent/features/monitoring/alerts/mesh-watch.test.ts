import { expect, test } from 'vitest';
import { fact } from '#agent/platform/health/obligation.ts';
import { MeshWatch } from './mesh-watch.ts';
import { ProblemWatch } from './problem-watch.ts';
import { DEFAULT_RULES, NO_SETTINGS } from './rules.ts';

test.each([
  [['wiki'], [], true],
  [['wiki', 'cron.service'], [], false],
  [['wiki'], ['critical-problem'], false],
])('the failure of %j, with the rules %j off, has an alert already: %s', (subjects, disabled, isConsequence) => {
  const node = { aid: 'a', name: 'a' };
  const platform = { clock: { now: () => ({ mono: 0 }) }, members: { list: () => [node] } };
  const watch = new MeshWatch(platform, new ProblemWatch(platform));
  watch.problems.problems = [{ node, problem: { severity: 'critical', explains: [fact('serving', 'wiki')] } }];
  const rule = DEFAULT_RULES.find(({ name }) => name === 'failed-service');
  watch.report('a', [{ rule: rule.name, subjects }]);
  expect(watch.observe(rule, { ...NO_SETTINGS, disabled })).toMatchObject([{ isConsequence }]);
});

test.each([
  [[], true],
  [[fact('serving', 'wiki')], false],
  [[fact('storing', 'wiki')], false],
])('beside a problem that explains %j, a service counts as serving: %s', (explains, isServing) => {
  const watch = Object.assign(new ProblemWatch(), { problems: [{ problem: { explains } }], isUnknown: () => false });
  expect(watch.areServing(['wiki'])).toBe(isServing);
});
