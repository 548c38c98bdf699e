import { expect, test } from 'vitest';
import { decideRenewal, decideStandby } from './lease-steps.ts';
import { parseSnapshot } from '../public/snapshot-id.ts';

const copy = (node, id = '1-5-0', ageMs = 12_000) => ({ node, newest: parseSnapshot(id), ageMs });
const degraded = { isDegraded: true };
const rebooted = { record: { rebootSnapshot: '1-5-0' }, holder: 'down', silenceMs: 180_000 };

test.each([
  ['a holder has been silent for a lease', {}, 'take-over'],
  ['the lease has not ended', { silenceMs: 9_000, holder: 'down' }, 'prepare'],
  ["the holder's fence renews", { silenceMs: 1_000, holder: 'down' }, 'none'],
  ['the holder responds', { survey: { holderResponds: true } }, 'none'],
  ["the holder's disk has failed", { holder: 'failed', silenceMs: 0, survey: { holderResponds: true } }, 'take-over'],
  ['it was cut off itself', { isReconnecting: true, holder: 'down' }, 'none'],
  ['the record has changed', { revision: 8 }, 'survey'],
  ['its store may be outdated', { isCurrent: false }, 'read'],
  ['the service is stopped', { isWanted: false }, 'none'],
  ['it is no standby', { record: { standbys: ['c'] } }, 'none'],
  ['the holder is pinned', { record: { isPinned: true }, holder: 'failed' }, 'none'],
  ['the holder is paused', { record: { isPaused: true } }, 'none'],
  ['a degraded holder is only silent', { record: degraded }, 'none'],
  ['another misses a degraded holder', { record: degraded, survey: { isMissedByOther: true } }, 'take-over'],
  ['a degraded holder has just been found down', { record: degraded, holder: 'down' }, 'prepare'],
  ['a degraded holder stays down', { record: degraded, holder: 'down', now: 3_000 }, 'take-over'],
  ['it is not complete', { eligible: ['c'], survey: { copies: [copy('b')] } }, 'none'],
  [
    'a newer copy is not complete',
    { eligible: ['b'], survey: { copies: [copy('c', '1-6-0'), copy('b')] } },
    'take-over',
  ],
  ['another copy is newer', { survey: { copies: [copy('b'), copy('c', '1-6-0')] } }, 'none'],
  ['a newer copy has no age', { survey: { copies: [copy('c', '1-6-0', null), copy('b')] } }, 'take-over'],
  ['its copy is too old', { survey: { copies: [copy('b', '1-5-0', 61_000)] } }, 'none'],
  ['the holder reboots', { ...rebooted, silenceMs: 179_000 }, 'none'],
  ['it stays away after its reboot', { ...rebooted, survey: { copies: [copy('b', '1-5-0', null)] } }, 'take-over'],
  ['it is back, but has not opened its volumes', { ...rebooted, survey: { holderResponds: true } }, 'take-over'],
  [
    "its copy lacks the rebooting holder's last changes",
    { ...rebooted, survey: { copies: [copy('b', '1-4-0')] } },
    'none',
  ],
  ['another is preferred', { survey: { copies: [copy('c'), copy('b')] } }, 'prepare'],
  ['that one does not act', { now: 4_000, silenceMs: 14_000, survey: { copies: [copy('c'), copy('b')] } }, 'take-over'],
])("a standby's step if %s", (_, { record, survey, ...facts }, kind) => {
  const step = decideStandby({
    ...{ self: 'b', now: 0, revision: 7, isCurrent: true, isWanted: true, holder: 'up', silenceMs: 10_000 },
    ...{ eligible: ['b', 'c'], ...facts },
    record: { standbys: ['b', 'c'], ...record },
    survey: { revision: 7, at: 0, copies: [copy('b'), copy('c')], ...survey },
  });
  expect(step.kind).toBe(kind);
});

test.each([
  ['all standbys promise', {}, 'none'],
  ['one does not', { record: degraded }, 'read'],
  ['its disk hangs', { record: degraded, isDiskHung: true }, 'none'],
  ['another agent wrote the record', { isConfirmed: false }, 'write'],
  ['it was superseded', { isConfirmed: false, isSuperseded: true }, 'none'],
  ['the former lease is about to end', { isConfirmed: false, waitLeftMs: 1 }, 'wait'],
  ['the former holder is back', { record: { waitMs: 12_000 }, isConfirmed: false, formerHolder: 'a' }, 'fetch'],
  ['that one is too late', { formerHolder: 'a' }, 'none'],
])("a holder's step if %s", (_, facts, kind) => {
  expect(decideRenewal({ record: { waitMs: 0 }, waitLeftMs: 0, isConfirmed: true, ...facts }).kind).toBe(kind);
});
