import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { DAY, HOUR } from '#core/time/time.ts';
import { diskOf } from '#test/kit/pc-disks.ts';
import { afterReport, getsAnswer, parseReport, pcRecord, stateOf, targetOf } from './rules.ts';

const EMPTY = diskOf('sda', 'empty');
const USED = diskOf('sdb', 'used');
const pcWith = (disks, more = {}) => pcRecord.parse({ mac: '', seenAt: 0, disks, ...more });
const PLAIN = { now: 0, installsEmpty: false, isMember: false };
const POLICY = { ...PLAIN, installsEmpty: true };
const CONFIRMED = { ...PLAIN, confirmation: { disk: USED, at: 0 } };

test.each([
  ['an empty PC without a policy', [EMPTY], PLAIN, undefined],
  ['an empty PC under the policy', [EMPTY], POLICY, 'sda'],
  ['a PC that may start from USB', [EMPTY, { ...USED, kind: 'external' }], POLICY, undefined],
  ['a small disk', [{ ...EMPTY, bytes: 2e9 }], POLICY, undefined],
  ['a confirmed disk under another name', [EMPTY, { ...USED, name: 'sdc' }], CONFIRMED, 'sdc'],
  ['two disks that look confirmed', [USED, { ...USED, name: 'sdc' }], CONFIRMED, undefined],
  ['a confirmed disk with new contents', [{ ...USED, digest: EMPTY.digest }], CONFIRMED, undefined],
  ['a confirmed disk a day later', [USED], { ...CONFIRMED, now: DAY }, undefined],
  ['a confirmed disk after a power cut', [diskOf('sdb', 'unfinished')], CONFIRMED, 'sdb'],
])('the target for %s', (_, disks, situation, name) => {
  expect(targetOf(pcWith(disks), situation)?.name).toBe(name);
});

test.each([
  ['a family PC', pcWith([USED]), { ...PLAIN, now: DAY }, false],
  ['one whose disks are hidden', pcWith([]), POLICY, false],
  ['one that was confirmed', pcWith([USED]), CONFIRMED, true],
  ['one whose installer never reports', pcWith([USED], { silentBoots: 2 }), CONFIRMED, false],
  ['a member that was just examined', pcWith([USED]), { ...PLAIN, isMember: true }, false],
  ['a member that may have a new disk', pcWith([USED]), { ...PLAIN, isMember: true, now: HOUR }, true],
])('whether %s gets an answer', (_, pc, situation, expected) => {
  expect(getsAnswer(pc, situation)).toBe(expected);
});

test('three failures end the attempts', () => {
  let pc = pcWith([]);
  for (const phase of ['started', 'failed', 'started', 'failed', 'started', 'failed', 'started'])
    pc = afterReport(pc, { phase, model: '', disks: [EMPTY], error: 'I/O error' }, POLICY);
  expect(stateOf(pc, POLICY)).toEqual({ state: 'failed', error: 'I/O error' });
});

test('any label leaves a disk used, and a bad line refuses the whole report', async () => {
  const line = (disk) => Object.values(disk).join('\t');
  const label = fc.string({ unit: fc.constantFrom('a', ' ', '\t', '\r', '\u001B', '\u202E', 'é'), maxLength: 300 });
  const property = fc.property(label, (contents) => {
    const { disks } = parseReport(`started\tPC\t\n${line({ ...USED, contents })}`);
    expect(disks).toEqual([{ ...USED, contents: expect.not.stringMatching(/\p{C}/u) }]);
  });
  await fc.assert(property, { seed: 1, numRuns: 50 });
  expect(() => parseReport(`started\n${line(EMPTY)}\nsdb\t1`)).toThrow(/kind/);
});
