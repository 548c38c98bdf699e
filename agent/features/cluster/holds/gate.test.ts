import { expect, test } from 'vitest';
import { Gate } from './gate.ts';
import { parseWindow } from './window.ts';

const motors = { id: '1', app: 'motors', holder: 'container driver' };
const host = { id: '2', app: null, holder: 'survey (process 7)' };
const update = { what: 'the update of motors', app: 'motors' };
const other = { what: 'the update of camera', app: 'camera' };
const reboot = { what: 'the reboot' };
const window = parseWindow('02:00-03:00').value;

const at = (ms, holds, more = {}) => ({ holds, now: { mono: ms, wall: ms }, zone: 'UTC', limitMs: 60_000, ...more });

test("an app's hold postpones its own changes and those of the node, and a host's postpones all", () => {
  const postponed = (hold) => [update, other, reboot].map((each) => new Gate().check(each, at(0, [hold])) !== null);
  expect(postponed(motors)).toEqual([true, false, true]);
  expect(postponed(host)).toEqual([true, true, true]);
});

test('the limit counts from the first change that waits, and anew for a later hold', () => {
  const gate = new Gate();
  gate.check({ ...update, isPreview: true }, at(0, [motors]));
  expect(gate.waiting(0)).toEqual([]);
  expect(gate.check(update, at(100_000, [motors])).text).toBe('the hold of motors (container driver)');
  expect(gate.check(reboot, at(159_000, [motors]))).not.toBeNull();
  expect(gate.check(reboot, at(160_000, [motors]))).toBeNull();
  expect(gate.check(reboot, at(161_000, [{ ...motors, id: '3' }]))).not.toBeNull();
});

test('the limit 0 ignores holds', () => {
  expect(new Gate().check(update, at(0, [motors], { limitMs: 0 }))).toBeNull();
});

test('a change is listed until it proceeds or stops asking', () => {
  const gate = new Gate();
  gate.check(update, at(0, [motors]));
  gate.check(reboot, at(0, [motors]));
  gate.check(update, at(1_000, []));
  expect(gate.waiting(1_000).map(({ what }) => what)).toEqual(['the reboot']);
  expect(gate.waiting(60_000)).toEqual([]);
});

test('only an unattended change waits for the window, and in the window it waits for holds', () => {
  const gate = new Gate();
  const unattended = { ...update, isUnattended: true };
  expect(gate.check(update, at(0, [], { window }))).toBeNull();
  expect(gate.check(unattended, at(0, [], { window }))).toMatchObject({ reason: 'window', opensAt: 7_200_000 });
  expect(gate.check(unattended, at(7_200_000, [motors], { window })).reason).toBe('hold');
  expect(gate.check(unattended, at(7_201_000, [], { window }))).toBeNull();
});

test('an override frees what waits now, and neither later holds nor other apps', () => {
  const gate = new Gate();
  const camera = { id: '4', app: 'camera', holder: 'container main' };
  const situation = at(0, [motors, camera], { window });
  const unattended = { ...update, isUnattended: true };
  for (const each of [unattended, other]) gate.check(each, situation);
  const expected = { holds: ['motors (container driver)'], changes: ['the update of motors'] };
  expect(gate.override({ app: 'motors', dryRun: true }, situation)).toEqual(expected);
  expect(gate.check(unattended, situation)).not.toBeNull();
  gate.override({ app: 'motors', dryRun: false }, situation);
  expect(gate.check(unattended, situation)).toBeNull();
  expect(gate.check(other, situation)).not.toBeNull();
  expect(gate.check(update, at(300_000, [motors]))).toBeNull();
  expect(gate.check(update, at(301_000, [{ ...motors, id: '5' }]))).not.toBeNull();
});

test('an override ends with its change, which passes a lock that was taken again', () => {
  const gate = new Gate();
  gate.check({ ...update, id: 'second' }, at(0, [motors]));
  gate.override({ dryRun: false }, at(0, [motors]));
  const later = at(1_000, [{ ...motors, id: '6' }]);
  expect(gate.check({ ...update, id: 'second' }, later)).toBeNull();
  expect(gate.check({ ...update, id: 'second' }, later)).toBeNull();
  expect(gate.check({ ...update, id: 'third' }, later)).not.toBeNull();
});
