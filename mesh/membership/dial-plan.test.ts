import { describe, expect, it } from 'vitest';
import { createRng } from '#core/random/random.ts';
import { DialPlan } from './dial-plan.ts';
import { MEMBERSHIP_LIMITS } from './limits.ts';

const there = { host: '10.0.0.2', port: 7411 };

describe('dial plan', () => {
  it('the lower identity dials at once, the higher one after 1 s', () => {
    const low = new DialPlan('a', createRng('1'));
    low.addMember('b', 0);
    low.addressOf('b', there, 0);
    expect(low.due(0)).toEqual([{ target: { kind: 'member', id: 'b' }, address: there }]);
    const high = new DialPlan('b', createRng('1'));
    high.addMember('a', 0);
    high.addressOf('a', there, 0);
    expect(high.due(0)).toEqual([]);
    expect(high.wakeAt()).toBe(1_000);
    expect(high.due(1_000)).toHaveLength(1);
  });

  it('a broken link is probed at once by both sides', () => {
    const high = new DialPlan('b', createRng('1'));
    high.addMember('a', 0);
    high.addressOf('a', there, 0);
    high.linked('a');
    high.broken('a', 500);
    expect(high.due(500)).toHaveLength(1);
  });

  it('failed dials back off with jitter up to the limit', () => {
    const plan = new DialPlan('a', createRng('1'));
    plan.addMember('b', 0);
    plan.addressOf('b', there, 0);
    let now = 0;
    const waits: number[] = [];
    for (let round = 0; round < 12; round += 1) {
      expect(plan.due(now)).toHaveLength(1);
      plan.failed({ kind: 'member', id: 'b' }, now);
      waits.push(plan.wakeAt() - now);
      now = plan.wakeAt();
    }
    expect(waits[0]).toBeGreaterThanOrEqual(750);
    expect(Math.max(...waits)).toBeLessThanOrEqual(MEMBERSHIP_LIMITS.backoffMsMax * 1.25);
    expect(new Set(waits).size).toBeGreaterThan(6);
  });

  it('a hint that nobody answers is given up', () => {
    const plan = new DialPlan('a', createRng('1'));
    plan.addHint(there, 0);
    let now = 0;
    let given = false;
    for (let round = 0; round < MEMBERSHIP_LIMITS.hintFailuresMax; round += 1) {
      now = plan.wakeAt();
      for (const dial of plan.due(now)) given = plan.failed(dial.target, now);
    }
    expect(given).toBe(true);
    expect(plan.due(now + 60_000)).toEqual([]);
  });

  it('with as many dials under way as there may be, nobody is due until one of them ends', () => {
    const plan = new DialPlan('a', createRng('1'));
    for (let index = 0; index < MEMBERSHIP_LIMITS.dialsMax + 3; index += 1) {
      plan.addMember(`b${index}`, 0);
      plan.addressOf(`b${index}`, { host: '10.0.0.2', port: 1_000 + index }, 0);
    }
    const under = plan.due(0);
    expect(under).toHaveLength(MEMBERSHIP_LIMITS.dialsMax);
    expect(plan.wakeAt()).toBe(Number.POSITIVE_INFINITY);
    plan.failed(under[0]!.target, 10);
    expect(plan.wakeAt()).toBeLessThanOrEqual(10);
    expect(plan.due(10)).toHaveLength(1);
  });

  it('hints are bounded, the oldest goes first', () => {
    const plan = new DialPlan('a', createRng('1'));
    for (let index = 0; index <= MEMBERSHIP_LIMITS.hintsMax; index += 1)
      plan.addHint({ host: '10.0.0.1', port: 1_000 + index }, index);
    const ports = plan.due(10_000).map((dial) => dial.address.port);
    expect(ports).toHaveLength(MEMBERSHIP_LIMITS.dialsMax);
    expect(ports).not.toContain(1_000);
  });
});

it('M-15, A-49: dials a member without a standing link only on demand, and obeys a bounded retry-after', () => {
  const plan = new DialPlan('a', createRng('partial'));
  for (const [index, id] of ['far', 'near'].entries()) {
    plan.addMember(id, 0);
    plan.addressOf(id, { host: `10.0.0.${index + 1}`, port: 7_411 }, 0);
  }
  plan.keepOnly(new Set(['near']), 0);
  expect(plan.due(0)).toMatchObject([{ target: { id: 'near' } }]);
  plan.demand('far', 5);
  expect(plan.due(5)).toMatchObject([{ target: { id: 'far' } }]);
  plan.retryAfter({ kind: 'member', id: 'far' }, 700, 10);
  plan.retryAfter({ kind: 'member', id: 'near' }, 1e9, 10);
  expect([plan.wakeAt(), plan.isFailing('far')]).toEqual([710, false]);
  plan.keepOnly(new Set(['near']), 20_000);
  expect(plan.wakeAt()).toBe(30_010);
});

it('a joining node that is queued at a voter dials other hints one at a time', () => {
  const plan = new DialPlan('a', createRng('1'));
  plan.addHint(there, 0);
  const [{ target }] = plan.due(0);
  plan.retryAfter(target, 3_000, 0);
  plan.queueAt(target.key, 0);
  const other = { host: '10.0.0.3', port: 7411 };
  plan.addHint(other, 0);
  plan.addHint({ host: '10.0.0.4', port: 7411 }, 0);
  expect([plan.due(2_999), plan.wakeAt()]).toEqual([[], 3_000]);
  expect(plan.due(3_000).map(({ address }) => address)).toEqual([there]);
  expect(plan.due(MEMBERSHIP_LIMITS.queuedDialPeriodMs).map(({ address }) => address)).toEqual([other]);
  expect(plan.wakeAt()).toBe(2 * MEMBERSHIP_LIMITS.queuedDialPeriodMs);
});

it('a queued node tries each other hint before it repeats one', () => {
  const plan = new DialPlan('a', createRng('1'));
  plan.queueAt('10.0.0.2:7411', 0);
  plan.addHint({ host: '10.0.0.3', port: 7411 }, 0);
  plan.addHint({ host: '10.0.0.4', port: 7411 }, 0);
  const hosts = [1, 2, 3].map((turn) => {
    const now = turn * MEMBERSHIP_LIMITS.queuedDialPeriodMs;
    const [{ target, address }] = plan.due(now);
    plan.failed(target, now, true);
    return address.host;
  });
  expect(hosts).toEqual(['10.0.0.3', '10.0.0.4', '10.0.0.3']);
});
