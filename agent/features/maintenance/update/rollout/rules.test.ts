import { expect, test } from 'vitest';
import { DAY, HOUR } from '#core/time/time.ts';
import { judgeTrial } from '../install/trial-file.ts';
import { combineKeys } from '../install/trusted-keys.ts';
import { dueAction } from './checks.ts';
import { isUndecided, nextNode } from './order.ts';
import { problemsOf, statusOf } from './report.ts';
import { refuseOlderManifest } from './verify.ts';
import { whatIsMissing } from './working.ts';

/** Each word is a node: `v` votes, `L` leads, `x` is x64, `n` has the new version, `-` is offline. Turns are by position. */
function next(words, phases = {}) {
  const nodes = words.split(' ').map((word, index) => ({
    aid: String(index),
    voter: /[vL]/.test(word),
    leader: word.includes('L'),
    liveness: word.includes('-') ? 'down' : 'up',
    capabilities: { arch: word.includes('x') ? 'x64' : 'arm64', agentVersion: word.includes('n') ? '0.10.0' : '0.9.0' },
  }));
  return nextNode(
    '0.10.0',
    nodes,
    Object.entries(phases).map(([node, phase]) => ({ node, phase })),
  )?.aid;
}

test.each([
  ['a lone node updates itself', 'L', {}, '0'],
  ['the canary has no vote', 'L v v m', {}, '3'],
  ['a canary on trial goes alone', 'L mn m mx', { 1: 'restarting' }, undefined],
  ['a canary that does not return stops the rest', 'L m- m', { 1: 'restarting' }, undefined],
  ['each processor type has its canary', 'Ln mx mx', { 1: 'downloading' }, undefined],
  ['later nodes go together', 'Ln m m', { 1: 'restarting' }, '2'],
  ['a failure stops the rest', 'Ln m m', { 1: 'failed' }, undefined],
  ['a skipped node stops nobody', 'L m', { 1: 'skipped' }, '0'],
  ['voters go one at a time', 'L v v mn', { 1: 'downloading' }, undefined],
  ['a voter that the quorum needs waits', 'L v v-', {}, undefined],
  ['an offline node holds up nobody', 'L m-', {}, '0'],
])('%s', (_name, words, phases, expected) => expect(next(words, phases)).toBe(expected));

test.each([
  ["without a file, the release's key counts", undefined, 'new'],
  ["the owner's key replaces it", 'own', 'own'],
  ['a former key gives way with any line end', 'own\rold', 'own\nnew'],
  ['an empty file trusts no key', '', ''],
  ['a former key in the file gives way to the present one', 'own\nold\r', 'own\nnew'],
])('%s', (_name, file, expected) => expect(combineKeys(file, { keys: ['new'], formerKeys: ['old'] })).toBe(expected));

test('a download is not late while its node is away as expected, but a restart is', () => {
  const countOf = (phase, isAway) => {
    const records = {
      rollout: { version: '1.0.0', source: { url: 'https://example.org' } },
      turns: [{ node: 'van', phase, since: 0 }],
    };
    return problemsOf(records, [], DAY, () => isAway).length;
  };
  expect([countOf('downloading', true), countOf('downloading', false), countOf('restarting', true)]).toEqual([0, 1, 1]);
});

test('a rollout names the offline voter that it waits for', () => {
  const members = Object.entries({ a: 'up', b: 'up', c: 'down' }).map(([name, liveness]) => ({
    aid: name,
    name,
    liveness,
    voter: true,
    capabilities: { agentVersion: '0.9.0' },
  }));
  const records = { rollout: { version: '1.0.0', source: { url: 'https://example.org' } }, turns: [] };
  expect(statusOf(records, members).nodes[0].detail).toContain('cannot reach c');
  expect(problemsOf(records, members, 0, () => false)).toMatchObject([
    { text: expect.stringContaining('waits for c') },
  ]);
  records.turns.push({ node: 'c', phase: 'restarting', since: 0 });
  expect(statusOf(records, members).nodes[2].detail).toBe('offline while restarting');
  expect(problemsOf(records, members, 0, () => false)).toEqual([]);
});

const running = (...versions) =>
  versions.map((agentVersion, index) => ({ aid: `n${index}`, name: `n${index}`, capabilities: { agentVersion } }));

test.each([
  ['an earlier release follows a cancelled one', '2.0.0', true, [], true],
  ['an earlier release follows a failed one', '2.0.0', false, [{ phase: 'failed' }], true],
  ['an earlier release does not interrupt a rollout', '2.0.0', false, [], false],
  ['the installed release does not hide a failure', '1.0.0', false, [{ phase: 'failed' }], false],
  ['a cancelled release is not repeated', '3.0.0', true, [], false],
])('%s', (_name, version, isCancelled, turns, expected) => {
  expect(isUndecided(version, { latest: { version: '3.0.0', isCancelled }, turns }, running('1.0.0'))).toBe(expected);
});

test('a rollout that was cancelled halfway is reported', () => {
  const records = {
    latest: { version: '2.0.0', isCancelled: true, source: { url: 'https://example.org' } },
    turns: [],
  };
  const members = running('1.0.0', '2.0.0');
  expect(statusOf(records, members).cancelled).toBe('2.0.0');
  expect(problemsOf(records, members, 0, () => false)).toMatchObject([
    { text: expect.stringMatching(/^n0 did not get/) },
  ]);
});

test('an older manifest is refused', () => {
  expect(() => refuseOlderManifest({ version: '0.9.0' }, '0.10.0')).toThrow('is older than 0.10.0');
});

test('only a schedule installs, also after a failed look or a month without power', () => {
  const monday = Date.UTC(2027, 0, 4);
  const after = (ms, cron, failures = 0) => dueAction({ cron, timezone: 'UTC' }, { at: monday, failures }, monday + ms);
  expect([HOUR, 30 * DAY, -30 * DAY].map((ms) => after(ms, null))).toEqual(['wait', 'look', 'look']);
  expect([5 * DAY, 30 * DAY].map((ms) => after(ms, '0 5 * * 0'))).toEqual(['wait', 'install']);
  expect([HOUR, 6 * HOUR].map((ms) => after(ms, '0 5 * * 0', 1))).toEqual(['wait', 'install']);
});

test('a trial fails for an app or a feature that worked before', () => {
  const verdict = (unhealthy, failedFeatures) => {
    const broken = whatIsMissing({ services: ['notes'], failedFeatures: [] }, { unhealthy, failedFeatures });
    return judgeTrial('peers', { runsMs: 2, isMember: true, peersUp: 1, broken }, { minMs: 1, maxMs: 2 });
  };
  expect(verdict(['wiki'], [])).toBe('good');
  expect(verdict(['notes'], [])).toEqual({ bad: 'notes is no longer healthy' });
  expect(verdict([], ['no ui'])).toEqual({ bad: 'no ui' });
});
