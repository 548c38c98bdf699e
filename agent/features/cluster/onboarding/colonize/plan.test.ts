/** The role beside the Debian package, and what is never written for systemd; test/lan/appliance.test.ts has it at work. */
import { expect, test } from 'vitest';
import { describeStep } from '#agent/service/plan.ts';
import { type ApplianceFacts, OWN_UNIT_PATH, planOff, planOn } from './plan.ts';
import { WatchLog } from './watch-log.ts';

const PROVISION = '/usr/bin/provision';
const off: ApplianceFacts = { ownUnit: null, options: null, isPackaged: true, isEnabled: false, isActive: false };
const on: ApplianceFacts = { ...off, options: `OPTIONS="--maker 'Raspberry Pi'"\n`, isEnabled: true, isActive: true };
const words = ['--maker', 'Raspberry Pi'];

test('the unit of the package is used as it is, and takes over from one of ours', () => {
  expect(planOn(off, PROVISION, words).filter(({ kind }) => kind !== 'systemctl')).toMatchObject([
    { text: on.options },
  ]);
  expect(planOn({ ...on, ownUnit: 'ours' }, PROVISION, words)[0]).toEqual({ kind: 'remove-file', path: OWN_UNIT_PATH });
  expect(planOff(on).map(describeStep)).toEqual([
    'run systemctl disable --now robonet-colonize.service',
    'remove /etc/default/robonet-colonize',
  ]);
});

test('nothing is done twice; other options, or a service that has ended, start it anew', () => {
  expect([planOn(on, PROVISION, words), planOff(off)]).toEqual([[], []]);
  for (const steps of [planOn(on, PROVISION, []), planOn({ ...on, isActive: false }, PROVISION, words)])
    expect(steps.map(describeStep).at(-1)).toBe('run systemctl restart robonet-colonize.service');
});

test.each(['', 'a\nLD_PRELOAD=x', 'a"', "a'", '$HOME', 'a\\'])('%j is no word for a service', (word) => {
  expect(() => planOn(off, PROVISION, [word])).toThrow('cannot be passed to a service');
});

test('a machine that fails after the login counts as failed until it joins', () => {
  const log = new WatchLog();
  const add = (address, error) => {
    const machine = { address, name: null, mac: null, maker: null };
    log.add(JSON.stringify({ ...machine, event: 'refused', text: '', outcome: { error } }), 0);
  };
  const failed = (member) => {
    const machines = log.machines(0, (address) => address === member);
    return machines.filter(({ state }) => state === 'failed').map(({ address }) => address);
  };
  add('stranger', { code: 'RN-PROV-006', message: 'refused the login' });
  for (const address of ['porch', 'shed']) add(address, { code: 'RN-PROV-021', message: 'apt failed' });
  expect(log.add('a note', 0)).toBe('a note');
  expect(failed()).toEqual(['shed', 'porch']);
  expect(failed('shed')).toEqual(['porch']);
  add('porch', undefined);
  expect(failed()).toEqual([]);
});
