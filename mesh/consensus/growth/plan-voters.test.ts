import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';
import { type Candidate, type SelectionInputs, planVoters } from './plan-voters.ts';

const member = (id: string, more: Partial<Candidate> = {}): Candidate => ({
  id,
  mayVote: true,
  score: 7_000,
  steadyMs: 10 * DAY,
  upMs: DAY,
  awayMs: 0,
  isSound: true,
  isVerified: false,
  sleeps: false,
  isLeaving: false,
  place: null,
  ...more,
});
const members = (ids: string, more: Partial<Candidate> = {}): readonly Candidate[] =>
  ids.split('').map((id) => member(id, more));
const where = (voters: string, more: Partial<SelectionInputs> = {}): SelectionInputs => ({
  voters: voters.split(''),
  coming: [],
  quorum: null,
  scoreMin: 6_000,
  ageMs: 30 * DAY,
  grownMs: 5 * DAY,
  dayMs: DAY,
  ...more,
});
/** `+bc` for votes given to b and c, `-b` for one taken. */
const step = (list: readonly Candidate[], inputs: SelectionInputs): string => {
  const plan = planVoters(list, inputs);
  return plan === null ? 'none' : `${plan.kind === 'give' ? '+' : '-'}${plan.ids.join('')}`;
};
const gone = { upMs: 0, awayMs: 2 * HOUR } as const;

describe('C-39: classes and hardware', () => {
  const edge = { isEdge: true };
  const weak = { weakness: 2 };

  test('an edge node gets no vote, and gives up the one that it has', () => {
    const robots = [member('a'), ...members('bc', edge)];
    expect(step(robots, where('a'))).toBe('none');
    expect(step(robots, where('abc'))).toBe('-b');
    expect(step(robots, where('ac'))).toBe('-c');
    expect(step(robots, where('abc', { pinned: ['b', 'c'] }))).toBe('none');
    expect(step([...robots, member('d')], where('abc')), 'a successor votes first').toBe('+d');
    expect(step([...robots, member('d')], where('b'))).toBe('+ad');
    expect(step(members('abc', edge), where('abc')), 'no server can follow').toBe('none');
  });

  test('a weak node votes only while no better one can', () => {
    expect(step([member('a'), member('b', weak), ...members('cd')], where('a'))).toBe('+cd');
    expect(step([member('a'), member('b', weak), member('c')], where('a'))).toBe('+cb');
    expect(step([...members('abc'), ...members('de', weak)], where('abc'))).toBe('none');
    const later = [member('a', weak), ...members('bcd')];
    expect(step(later, where('abc'))).toBe('+d');
    expect(step(later, where('abcd'))).toBe('-a');
    expect(step(later, where('bcd'))).toBe('none');
  });

  test('a weak voter from before an upgrade keeps its vote', () => {
    expect(step([member('a', { ...weak, keepsVote: true }), ...members('bcd')], where('abc'))).toBe('none');
  });
});

describe('C-39: who votes', () => {
  test('one alone stays alone, two have one voter, three have three', () => {
    expect(step(members('a'), where('a'))).toBe('none');
    expect(step(members('ab'), where('a'))).toBe('none');
    expect(step(members('abc'), where('a', { grownMs: 0 }))).toBe('+bc');
    expect(step(members('abc'), where('a', { grownMs: 0, coming: ['b', 'c'] })), 'one step at a time').toBe('none');
    expect(step(members('abc'), where('ab', { grownMs: 0 }))).toBe('+c');
    expect(step(members('abcd'), where('abc'))).toBe('none');
  });

  test('five from five machines on, a day after the last; more by command only', () => {
    expect(step(members('abcde'), where('abc', { grownMs: HOUR }))).toBe('none');
    expect(step(members('abcde'), where('abc'))).toBe('+de');
    expect(step(members('abcdefghi'), where('abcde'))).toBe('none');
    expect(step(members('abcdefghi'), where('abcdefg'))).toBe('none');
  });

  test.each<readonly [string, Partial<Candidate>]>([
    ['a person took its vote', { mayVote: false }],
    ['it is not trusted enough', { score: 5_999 }],
    ['its score fell an hour ago', { steadyMs: HOUR }],
    ['it has just come back', { upMs: MINUTE }],
    ['it is away', { upMs: 0, awayMs: MINUTE }],
    ['its disk or power is bad', { isSound: false }],
  ])('nobody gets a vote of whom it is known that %s', (_, more) => {
    expect(step([member('a'), member('b'), member('c', more)], where('a'))).toBe('none');
  });

  test('a young mesh asks for less: what has been there from the beginning votes within the first hours', () => {
    const young = { scoreMin: 560, ageMs: HOUR, grownMs: HOUR };
    const early = { score: 600, steadyMs: 50 * MINUTE, upMs: 50 * MINUTE };
    expect(step(members('abc', early), where('a', young))).toBe('+bc');
    expect(step([...members('ab', early), member('c', { ...early, steadyMs: 15 * MINUTE })], where('a', young))).toBe(
      'none',
    );
  });

  test('prefers what does not lose its power together, then the more trusted', () => {
    const spread = [
      member('a', { place: 'shed' }),
      member('b', { place: 'shed', score: 9_900 }),
      member('c', { place: 'attic' }),
      member('d', { place: 'cellar', score: 8_000 }),
      member('e', { place: 'cellar', score: 7_900 }),
    ];
    expect(step(spread, where('a'))).toBe('+dc');
  });

  test('a voter that stays away, or is trusted no longer, is replaced: the successor votes first', () => {
    for (const bad of [gone, { score: 2_000 }]) {
      const list = [...members('ab'), member('c', bad), member('d')];
      expect(step(list, where('abc'))).toBe('+d');
      expect(step(list, where('abc', { coming: ['d'] }))).toBe('none');
      expect(step(list, where('abcd'))).toBe('-c');
    }
    expect(
      step([...members('ab'), member('c', { upMs: 0, awayMs: MINUTE }), member('d')], where('abc')),
      'not at once',
    ).toBe('none');
    expect(step([...members('ab'), member('c', gone)], where('abc')), 'never fewer than three').toBe('none');
    expect(step([...members('abc'), ...members('de', gone)], where('abcde')), 'two that are away of five').toBe('-d');
  });

  test('who is taken out of service is followed by another one, and goes as soon as the rest can decide without it', () => {
    const leaving = member('a', { isLeaving: true, mayVote: false });
    expect(step([leaving, ...members('bcd')], where('abc')), 'the successor votes first').toBe('+d');
    expect(step([leaving, ...members('bcd')], where('abcd'))).toBe('-a');
    expect(step([leaving, ...members('bcd')], where('bcd')), 'and it gets no vote again').toBe('none');
    expect(step([leaving, ...members('bc')], where('abc')), 'nobody can follow').toBe('-a');
    expect(step([leaving, ...members('bc'), member('d', { isSound: false })], where('abcd', { quorum: 3 }))).toBe('-a');
    const away = member('c', { upMs: 0, awayMs: MINUTE });
    expect(step([leaving, member('b'), away], where('abc')), 'the rest would have no quorum').toBe('none');
    expect(step([leaving, ...members('bc')], where('a')), 'the only voter').toBe('+bc');
    expect(step([leaving, member('b')], where('a'))).toBe('+b');
    expect(step([leaving, member('b')], where('ab'))).toBe('-a');
    expect(step([leaving], where('a')), 'never the last vote').toBe('none');
    expect(
      step([member('a', { isLeaving: true, upMs: 0, awayMs: MINUTE }), ...members('bcd')], where('abc')),
      'unplugged too early',
    ).toBe('+d');
  });

  test('who went away before it could vote makes room for the next', () => {
    expect(step([member('a'), member('b', gone), ...members('cd')], where('a', { coming: ['b'] }))).toBe('-b');
  });

  test('comes to rest, with never fewer than three, whatever state the machines are in', async () => {
    const state = fc.record({
      score: fc.constantFrom(0, 2_000, 7_000),
      awayMs: fc.constantFrom(0, 2 * HOUR),
      mayVote: fc.boolean(),
      isSound: fc.boolean(),
    });
    await fc.assert(
      fc.property(fc.array(state, { minLength: 1, maxLength: 9 }), fc.integer({ min: 1, max: 7 }), (states, count) => {
        const list = states.map((of, at) => member(String(at), { ...of, upMs: of.awayMs > 0 ? 0 : DAY }));
        let voters = list.slice(0, Math.min(count, list.length)).map(({ id }) => id);
        const before = voters.length;
        for (let steps = 0; ; steps += 1) {
          const next = planVoters(list, { ...where(''), voters });
          if (next === null) break;
          const { ids } = next;
          voters = next.kind === 'give' ? [...voters, ...ids] : voters.filter((id) => !ids.includes(id));
          expect(new Set(voters).size).toBe(voters.length);
          expect(voters.length).toBeLessThanOrEqual(7);
          expect(steps, 'it goes round in circles').toBeLessThan(20);
        }
        expect(voters.length).toBeGreaterThanOrEqual(Math.min(before, 3));
      }),
    );
  });
});
