import { expect, test } from 'vitest';
import { Observer } from '#agent/features/security/sentinel/observer.ts';
import { problemsOf } from '#agent/features/security/sentinel/problems.ts';
import { statusView } from '#agent/features/security/sentinel/views.ts';
import { ask, HOUR, World } from './world.ts';

const does =
  (node, kind, count, details = {}, targets = null) =>
  (link, from, to) =>
    from === node && (targets?.includes(to) ?? true) && ask(link, kind, count, details);
const stages = (world, target) =>
  world.observers.map((observer) => observer.peer(String(target))?.stage ?? '-').join(' ');
const problems = (world, at) => problemsOf(world.observers[at]).map(({ text }) => text);
function started(size = 5) {
  const world = new World(size);
  world.run(1);
  return world;
}

test('a first activity raises one notice for the whole mesh, which ends after a day and does not return', () => {
  const world = started();
  world.run(1, [does(4, 'tasks', 1)]);
  expect(problems(world, 1)).toEqual(['n4 started tasks on 4 nodes; it never has before']);
  world.run(24 * HOUR + 12);
  world.run(1, [does(4, 'tasks', 900)]);
  expect(problems(world, 1)).toEqual([]);
  world.run(1, [does(4, 'tasks', 900, {}, [2])]);
  expect(problems(world, 1)).toEqual(['n4 started tasks on n2; over 10 times as many as in any hour before']);
});

test('the console is quarantined for harm like any other member', () => {
  const world = started();
  world.run(1, [does(0, 'overwrites', 500, { harmful: 500 })]);
  expect(stages(world, 0)).toBe('- quarantine quarantine quarantine quarantine');
  expect(problems(world, 1)).toEqual(['n0 deleted or overwrote more than 400 objects that other nodes wrote']);
});

test("an operator's requests and the console's harmless ones are listed, but raise nothing", () => {
  const world = started();
  world.run(3, [does(4, 'deletions', 5_000, { harmful: 5_000, operator: 'kim' }), does(0, 'deletions', 5_000)]);
  expect([problems(world, 1), stages(world, 4)]).toEqual([[], 'normal normal normal normal -']);
  expect(statusView(world.observers[1]).peers.at(-1).activity).toMatchObject([
    { kind: 'deletions', operator: 'kim', count: 15_000 },
  ]);
});

test('heavy work and the deletion of its own objects never lead beyond a notice', () => {
  const world = started();
  world.run(
    HOUR,
    ['tasks', 'files', 'deletions', 'overwrites', 'services'].map((kind) => does(4, kind, 5_000)),
  );
  expect(stages(world, 4)).toBe('normal normal normal normal -');
});

test("overwriting others' objects raises an alert and then a quarantine, also on a slow network, and the node is told", () => {
  const world = started();
  const effects = [
    does(4, 'overwrites', 250, { harmful: 250 }),
    (link) => {
      link.rttMs = 2_000;
    },
  ];
  world.run(1, effects);
  expect(stages(world, 4)).toBe('alert alert alert alert -');
  world.run(1, effects);
  expect(stages(world, 4)).toBe('quarantine quarantine quarantine quarantine -');
  world.run(HOUR / 4);
  const notice = 'n4 deleted or overwrote more than 400 objects that other nodes wrote';
  expect(problems(world, 4)).toEqual([
    notice,
    expect.stringContaining('Sentinel on n0, n1, n2, n3 has quarantined n4: 500 deletions and overwrites'),
  ]);
  world.run(HOUR / 4 + 24);
  expect([stages(world, 4), problems(world, 4)]).toEqual(['normal normal normal normal -', [notice]]);
});

test('a voter that does harm is quarantined although another voter sleeps', () => {
  const world = started(3);
  world.isOff[0] = true;
  world.run(1, [does(2, 'deletions', 500, { harmful: 500 })]);
  world.run(HOUR / 6, [
    (link, from) => {
      if (from === 2) link.traffic.malformed = 50;
    },
  ]);
  expect(stages(world, 2)).toBe('normal quarantine -');
});

test('repeated refusals climb the ladder only if they occur on several nodes', () => {
  const world = started();
  world.run(HOUR, [does(4, 'refusals', 3, {}, [1])]);
  expect(stages(world, 4)).toBe('normal normal normal normal -');
  world.run(8, [does(4, 'refusals', 3, {}, [1, 2])]);
  expect(stages(world, 4)).toBe('quarantine quarantine quarantine quarantine -');
  world.run(3, [does(4, 'refusals', 3, {}, [1, 2])]);
  expect(stages(world, 4)).toBe('disconnect disconnect disconnect disconnect -');
});

test('the refusals that a quarantine for another cause brings neither prolong it nor lead to a disconnect', () => {
  const world = started();
  world.run(1, [does(4, 'overwrites', 500, { harmful: 500 })]);
  world.run(HOUR / 4, [does(4, 'tasks', 20)]);
  expect(stages(world, 4)).toBe('quarantine quarantine quarantine quarantine -');
  world.run(HOUR / 4 + 24, [does(4, 'tasks', 20)]);
  expect(stages(world, 4)).toBe('normal normal normal normal -');
});

test.each([
  [5, 0, /^disconnect in 15 s if it continues/],
  [5, 3, /^back to normal in .*, unless it is seen again$/],
  [2, 0, /too few nodes to disconnect it$/],
])('among %i nodes and after %i quiet windows, only a possible disconnect is announced', (size, quietWindows, next) => {
  const world = started(size);
  world.run(4, [
    (link, from) => {
      if (from === size - 1) link.traffic.malformed = 50;
    },
  ]);
  world.run(quietWindows);
  expect(statusView(world.observers[0]).peers.at(-1)).toMatchObject({
    stage: 'quarantine',
    next: expect.stringMatching(next),
  });
});

test.each([
  ['lost its records', () => 'lost'],
  [
    'was upgraded',
    (record) => ({ 1: Object.fromEntries(Object.entries(record).filter(([key]) => key !== 'activity')) }),
  ],
])('a node that %s takes no activity for new', (_, savedFrom) => {
  const { mesh, peers } = started(2).observers[0];
  const notices = [];
  const observer = new Observer(
    { summary: () => undefined, noticed: (_, notice) => notices.push(notice) },
    savedFrom(peers[0].record),
  );
  observer.observe(mesh);
  observer.account(observer.peer('1'), [{ kind: 'tasks', operator: null, count: 1, harmful: 0, excused: 0 }], 0);
  expect([notices, observer.peer('1').record.activity.hours.length]).toEqual([[], 1]);
});

test('routine work does not displace a rare deletion from the list', () => {
  const world = started(2);
  world.run(1, [does(1, 'deletions', 1)]);
  const [observer] = world.observers;
  for (let hour = 0; hour < 100; hour += 1)
    observer.account(
      observer.peer('1'),
      [{ kind: 'tasks', operator: null, count: 1, harmful: 0, excused: 0 }],
      hour * 3_600_000,
    );
  const { hours } = observer.peer('1').record.activity;
  expect([hours.length, hours[0].kind]).toEqual([48, 'deletions']);
});
