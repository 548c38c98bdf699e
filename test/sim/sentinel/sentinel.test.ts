import { expect, test } from 'vitest';
import { usualMessagesMax } from '#agent/features/security/sentinel/detector.ts';
import { statusView } from '#agent/features/security/sentinel/views.ts';
import { HOUR, World } from './world.ts';

const fuzz =
  (...nodes) =>
  (link, from) => {
    if (nodes.includes(from)) link.traffic.malformed = 50;
  };
const stages = (world, target) =>
  world.observers.map((observer) => observer.peer(String(target))?.stage ?? '-').join(' ');
const view = (world, at, target) => statusView(world.observers[at]).peers.find(({ aid }) => aid === String(target));
function learnt(size = 5) {
  const world = new World(size);
  world.run(HOUR + 12);
  return world;
}

test('SECU-08 ten times the usual messages raise an alert within two windows, and a quarantine after ten minutes', () => {
  const world = learnt();
  const tenfold = (link, from) => {
    if (from === 4) link.traffic.messages = 28;
  };
  world.run(2, [tenfold]);
  expect(view(world, 0, 4)).toMatchObject({
    stage: 'alert',
    finding: { measure: 'messages', usualMax: 20, seen: 28 },
    reports: { length: 4 },
  });
  world.run(119, [tenfold]);
  expect(stages(world, 4)).toBe('alert alert alert alert -');
  world.run(1, [tenfold]);
  expect(stages(world, 4)).toBe('quarantine quarantine quarantine quarantine -');
});

test('SECU-09 a quarantine ends after 30 quiet minutes, and the next one lasts twice as long', () => {
  const world = new World(5);
  for (const hold of [HOUR / 2, HOUR]) {
    world.run(4, [fuzz(4)]);
    world.run(hold - 1);
    expect(view(world, 1, 4).stage).toBe('quarantine');
    world.run(1);
    expect(stages(world, 4)).toBe('normal normal normal normal -');
  }
});

test('SECU-10 a disconnect needs a quorum, binds a node that was offline, and ends by itself', () => {
  const world = learnt();
  world.isOff[0] = true;
  world.run(20, [(link, from, to) => to === 1 && fuzz(4)(link, from)]);
  expect(stages(world, 4)).toBe('normal quarantine normal normal -');
  world.run(7, [fuzz(4)]);
  world.isOff[0] = false;
  world.run(6);
  expect(stages(world, 4)).toBe('disconnect disconnect disconnect disconnect -');
  world.run(HOUR);
  expect(stages(world, 4)).toBe('normal normal normal normal -');
});

// Not shown: a lower trust score. A false accuser loses weight only.
test('SECU-10 false accusers achieve nothing and lose weight, until their reports no longer count', () => {
  const world = learnt();
  for (const target of [3, 4]) for (const accuser of [0, 1]) world.accuse(accuser, target);
  world.run(8);
  expect(stages(world, 4)).toBe('normal normal normal normal -');
  expect(view(world, 0, 1).weight).toBe(0.25);
  world.accuse(2, 4);
  world.run(1);
  expect(view(world, 0, 4).stage).toBe('normal');
});

test("SECU-10 a report is dropped if it contradicts the target's chain or predates its release", () => {
  const world = learnt();
  world.observers[0].release(world.observers[0].peer('3'), 7);
  world.accuse(1, 3);
  world.accuse(1, 4, 2);
  world.run(1);
  expect([view(world, 0, 3).reports, view(world, 0, 4).reports]).toEqual([[], []]);
});

test('SECU-11 a disconnected voter comes back when the quorum needs it', () => {
  const world = learnt();
  world.run(7, [fuzz(3)]);
  expect(view(world, 1, 3).stage).toBe('disconnect');
  world.isOff[2] = true;
  world.run(1);
  expect(view(world, 1, 3)).toMatchObject({ stage: 'alert', next: expect.stringContaining('below quorum') });
});

test("SECU-11 the operator's console is never cut off", () => {
  const world = learnt();
  world.run(20, [fuzz(0)]);
  expect(view(world, 1, 0)).toMatchObject({ stage: 'alert', next: expect.stringContaining("operator's console") });
});

test.each([
  [
    'every link is slow',
    [
      (link) => {
        link.rttMs = 2_000;
      },
      fuzz(4),
    ],
  ],
  [
    'every peer floods',
    [
      (link) => {
        link.traffic.messages = 5_000;
      },
    ],
  ],
])('SECU-11 nobody is quarantined when %s', (_, effects) => {
  const world = learnt();
  world.run(HOUR, effects);
  expect(stages(world, 4)).toBe('alert alert alert alert -');
  expect(statusView(world.observers[1]).doubt).toContain('network or me, not them');
});

test('refused calls never lead beyond an alert', () => {
  const world = learnt();
  world.run(HOUR, [
    (link, from) => {
      if (from === 4) link.traffic.refused = 9_000;
    },
  ]);
  expect(stages(world, 4)).toBe('alert alert alert alert -');
});

test('a peer that stays just below the limit at most doubles its baseline in a day', () => {
  const world = learnt(2);
  const { baseline } = world.observers[0].peer('1').record;
  const before = baseline.mean;
  world.run(24 * HOUR, [
    (link) => {
      link.traffic.messages = usualMessagesMax(baseline);
    },
  ]);
  expect(baseline.mean - before).toBeCloseTo(0.7, 2);
});

test('traffic that was under way at a release raises no alert, but later traffic does', () => {
  const world = new World(2);
  world.run(4, [fuzz(1)]);
  world.observers[0].release(world.observers[0].peer('1'), 1);
  world.run(4, [fuzz(1)]);
  expect(stages(world, 1)).toBe('normal -');
  world.run(1, [fuzz(1)]);
  expect(stages(world, 1)).toBe('alert -');
});
