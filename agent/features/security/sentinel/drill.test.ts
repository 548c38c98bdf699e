import { expect, test } from 'vitest';
import { noTraffic } from '#mesh/node/state/traffic.ts';
import { Drill, DRILL_METHODS, withoutDrillCalls } from './drill.ts';

const member = (aid) => ({ aid, name: aid, voter: true, isOwnerAdmitted: true, isConsole: false });
const link = { liveness: 'up', linkAgeMs: 60_000, rttMs: 1, incarnation: 1 };
const sample = (unknownMethods) => ({
  self: member('a'),
  quorum: 3,
  peers: ['b', 'c', 'd', 'e'].map((aid) => ({
    ...member(aid),
    ...link,
    traffic: { ...noTraffic(), unknownMethods: aid === 'b' ? unknownMethods : [] },
  })),
});

function quarantined() {
  const drill = new Drill({ report: () => undefined, changed: () => undefined });
  for (let window = 0; window < 4; window += 1) drill.observe(sample(DRILL_METHODS), 1, { mode: 'enforce', peers: [] });
  expect(drill.observer.peer('b').stage).toBe('quarantine');
  return drill;
}

test("a real scan during a drill stays in the node's own record", () => {
  expect(withoutDrillCalls(sample([...DRILL_METHODS, 'guess'])).peers[0].traffic.unknownMethods).toEqual(['guess']);
});

test("a drill's reports cannot restrict a node that runs no drill", () => {
  const drill = quarantined();
  const finding = { measure: 'methods', rule: 'hard', usualMax: 20, seen: 21 };
  for (const from of ['b', 'd', 'e'])
    drill.receive(from, { target: 'c', incarnation: 1, release: 0, at: 0, stage: 'disconnect', finding });
  expect(drill.observer.peer('c').testimonies.size).toBe(0);
});

test('a real restriction ends the drill', () => {
  const drill = quarantined();
  drill.observe(sample(DRILL_METHODS), 1, { mode: 'enforce', peers: [{ isRestricted: true }] });
  expect(drill.observer).toBeNull();
});
