import { expect, test } from 'vitest';
import { HOUR, MINUTE } from '#core/time/time.ts';
import { evaluate } from './engine.ts';
import type { Alert, Receiver, Silence } from './records.ts';
import { DEFAULT_RULES, membershipConditions, NO_SETTINGS, ThresholdTracker } from './rules.ts';

/** Steps the engine with the time for which each named node has been down. */
function world() {
  const state = { alerts: [] as Alert[], silences: [] as Partial<Silence>[], ids: 0 };
  const receivers: Receiver[] = [{ kind: 'webhook', url: 'http://a/', severity: 'notice' }];
  const step = (now, down: Record<string, number>, plain?) => {
    const changed = evaluate(state.alerts, {
      now,
      settings: { ...NO_SETTINGS, receivers },
      silences: state.silences as Silence[],
      observe: ({ name: rule }) =>
        rule === 'node-down'
          ? Object.entries(down).map(([name, forMs]) => ({ aid: name, name, detail: '', plain, forMs, ageMs: 0 }))
          : [],
      isUnknown: () => false,
      newId: () => {
        state.ids += 1;
        return `id${state.ids}`;
      },
    });
    const isSent = (alert) => Object.keys(alert.pending).length > 0;
    state.alerts = [
      ...state.alerts.filter(({ id }) => !changed.some((alert) => alert.id === id)),
      ...changed.map((alert) => ({ ...alert, pending: {} })),
    ];
    return changed
      .filter(isSent)
      .map(({ id, sequence, state: phase, summary }) => `${id}-${sequence} ${phase} ${summary}`);
  };
  return { state, step };
}

test('nodes that fail together share one alert, which repeats until it is acknowledged', () => {
  const { state, step } = world();
  expect(step(0, { a: 65_000, b: 55_000 })).toEqual([]);
  expect(step(1, { a: 75_000, b: 65_000, c: 5_000 })).toEqual(['id1-1 firing Node down: a, b']);
  expect(step(3 * HOUR, { a: HOUR, b: HOUR })).toEqual([]);
  expect(step(5 * HOUR, { a: HOUR })).toEqual(['id1-2 firing Node down: a']);
  state.alerts[0]!.acknowledgedBy = 'me';
  expect(step(10 * HOUR, { a: HOUR })).toEqual([]);
  expect(step(10 * HOUR, { a: HOUR, c: HOUR })).toEqual(['id1-3 firing Node down: a, c']);
  expect(step(11 * HOUR, {})).toEqual(['id1-4 resolved Node down: a, c']);
  expect(step(12 * HOUR, { a: HOUR })).toEqual(['id2-1 firing Node down: a']);
});

test('an alert resolves with the headline that was sent last', () => {
  const { state, step } = world();
  expect(step(0, { b: HOUR }, { headline: 'b is offline.' })).toHaveLength(1);
  expect(step(1, { b: HOUR }, { headline: 'a reaches no other node.' })).toEqual([]);
  expect(state.alerts).toMatchObject([{ plain: { headline: 'a reaches no other node.' } }]);
  step(2, {});
  expect(state.alerts).toMatchObject([{ state: 'resolved', plain: { headline: 'b is offline.' } }]);
});

test('a silence holds an alert back until it ends, and only for its node', () => {
  const { state, step } = world();
  state.silences = [{ rule: null, aid: 'a', until: HOUR }];
  expect([...step(0, { a: HOUR }), ...step(1, {}), ...step(2, { a: HOUR })]).toEqual([]);
  expect(step(HOUR, { a: HOUR })).toEqual(['id2-1 firing Node down: a']);
  state.silences = [{ rule: null, aid: 'b', until: 3 * HOUR }];
  expect(step(2 * HOUR, { a: HOUR, b: HOUR })).toEqual([]);
  expect(step(2 * HOUR, { a: HOUR, b: HOUR, c: HOUR })).toHaveLength(1);
});

test('a threshold must hold without a break, and time without samples does not count', () => {
  const tracker = new ThresholdTracker();
  const rules = [
    { name: 'busy', when: { metric: 'cpu', operator: '>', threshold: 90 }, forMs: MINUTE, severity: 'warning' },
  ] as const;
  const held = (seconds, cpu) => tracker.update(rules, { at: seconds * 1_000, values: { cpu } }, {})[0]?.forMs;
  expect([held(100, 95), held(110, 95), held(120, 90), held(130, 95), held(140, 95), held(900, 95)]).toEqual([
    0,
    10_000,
    undefined,
    0,
    10_000,
    0,
  ]);
});

test('a second full disk on a node is news once it has been full for the time of the rule', () => {
  const tracker = new ThresholdTracker();
  const rules = [
    {
      name: 'disk-filling',
      when: { metric: 'disk', operator: '>', threshold: 90 },
      forMs: 20_000,
      severity: 'warning',
    },
  ] as const;
  let alerts: Alert[] = [];
  const step = (second, index) => {
    const now = (index + 1) * 10_000;
    const disk = Object.entries({ '/mnt/usb': 99, '/': second }).map(([name, value]) => ({ name, value }));
    const breaches = tracker.update(rules, { at: now, values: { disk: 99 } }, {}, { disk });
    const observe = ({ name }) =>
      breaches.filter(({ rule }) => rule === name).map((breach) => ({ ...breach, aid: 'a', name: 'a', ageMs: MINUTE }));
    const [changed] = evaluate(alerts, {
      now,
      settings: { ...NO_SETTINGS, rules: [...rules] },
      silences: [],
      observe,
      isUnknown: () => false,
      newId: () => 'id',
    });
    if (changed !== undefined) alerts = [{ ...changed, acknowledgedBy: 'me' }];
    return changed === undefined ? [] : [`${index} ${changed.summary}`];
  };
  expect([50, 50, 50, 95, 50, 95, 95, 95, 50, 95].flatMap(step)).toEqual([
    '2 disk > 90: a (99% /mnt/usb)',
    '7 disk > 90: a (99% /mnt/usb, 95% /)',
  ]);
});

test('a voltage that drops now and then stays one alert', () => {
  const tracker = new ThresholdTracker();
  const firing = Array.from({ length: 70 }, (_, index) =>
    tracker.update(DEFAULT_RULES, { at: (index + 9) * 10_000, values: { under_voltage: Number(index === 0) } }, {}),
  );
  expect(firing.findIndex((breaches) => breaches.length === 0)).toBe(61);
});

test('a sleeping laptop and a drained node are not down', () => {
  const node = (name, liveness, capabilities = {}, voter = false) => ({ name, liveness, capabilities, voter }) as never;
  const nodes = [
    node('a', 'up', {}, true),
    node('b', 'down', {}, true),
    node('laptop', 'down', { sleeps: true }),
    node('old', 'stopped', { drain: 'done' }),
  ];
  const names = (margin, hasLeader) =>
    [...membershipConditions(nodes, margin, hasLeader).values()].map((affected) =>
      affected.map(({ name }) => name).join(),
    );
  expect([names(1, true), names(0, true), names(-1, false)]).toEqual([
    ['b', '', ''],
    ['b', 'b', ''],
    ['b', 'b', 'b'],
  ]);
});

test('a service that has recovered leaves the summary of its alert, which is not sent again', () => {
  const failing = (...subjects) => ({
    now: 0,
    settings: NO_SETTINGS,
    silences: [],
    observe: ({ name }) =>
      name === 'failed-service'
        ? [{ aid: 'a', name: 'a', detail: subjects.join(), subjects, forMs: HOUR, ageMs: 0 }]
        : [],
    newId: () => 'id',
  });
  const alerts = evaluate(evaluate([], failing('films', 'photos')), failing('photos'));
  expect(alerts).toMatchObject([{ summary: 'Failed service: a (photos)', sequence: 1 }]);
});
