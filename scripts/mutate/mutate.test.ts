import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findConditions, instrument } from './conditions.ts';
import { Firings } from './firings.ts';
import { draw, judge } from './judge.ts';
import { areaOf, kindOf } from './population.ts';

const conditionsIn = (body, returns = 'void') =>
  findConditions('a.ts', `async function f(): ${returns} { for (;;) { ${body} } }`);

describe('the population', () => {
  it.each([
    ['if (a > b) throw refused();', 'throws'],
    ['if (a > b) return refuse(a);', 'refuses'],
    ['if (a > b) return `${a} is too large`;', 'refuses', 'Entry | string'],
    ['if (a > b) return `${a} is larger`;', undefined, 'string'],
    ['if (a > b) continue; await disk.deleteFolder(a);', 'skips'],
    ['if (a > b) log.free(a);', 'skips'],
    ['if (!mesh.isVoter(a)) return; send(a);', 'skips'],
    ['if (a > b) return; print(a);', undefined],
    ['if (a === undefined) throw notFound(); use(a.b);', undefined],
    ['if (a === undefined) throw notFound(); use(b.a);', 'throws'],
    ['try { a(); } catch (error) { if (b) throw error; }', undefined],
  ])('%s is %s', (body, kind, returns?) => {
    expect(conditionsIn(body, returns).map(kindOf)).toEqual([kind]);
  });

  it('has the code of the agent, but not its tests and commands', () => {
    const names = ['lease.ts', 'disk/port.ts', 'lease.test.ts', 'volume-command.ts'];
    const areas = names.map((name) => areaOf(`agent/features/deploy/volumes/${name}`));
    expect(areas).toEqual(['volumes', 'volumes', undefined, undefined]);
  });

  it('keeps an id when other lines change, and tells equal conditions apart', () => {
    const ids = (body) => conditionsIn(body).map(({ id }) => id);
    const [first, second] = ids('if (a) return; if (a) return;');
    expect(first).not.toBe(second);
    expect(ids('\n\nif (b) return; if (a) return;')[1]).toBe(first);
  });

  it('is drawn by seed', () => {
    const guards = Array.from({ length: 100 }, (_, index) => ({ id: String(index) }));
    expect(draw(guards.toReversed(), 1, 10)).toEqual(draw(guards, 1, 10));
    expect(draw(guards, 2, 10)).not.toEqual(draw(guards, 1, 10));
  });
});

describe('an instrumented guard', () => {
  const leaves = "/* é */ function f(a) { if (a === undefined || a.isKept) return 'kept'; return a.name; }";
  const encloses = "function f(a) { let r = 'kept'; if (a !== undefined && !a.isKept) r = a.name; return r; }";

  it.each([leaves, encloses])('is reported when it fires, and removed but for its null check: %s', (source) => {
    const run = (argument, robonetGuard) =>
      runInNewContext(`${instrument(source, findConditions('a.ts', source))} f(argument)`, { argument, robonetGuard });
    const kept = { name: 'deleted', isKept: true };
    expect([undefined, () => false, () => true].map((hook) => run(kept, hook))).toEqual(['kept', 'kept', 'deleted']);
    expect(run(undefined, () => true)).toBe('kept');
    expect(run({ name: 'deleted' }, () => expect.unreachable())).toBe('deleted');
  });
});

describe('the verdict', () => {
  async function outcomeOf(errorsOf, files = ['a']) {
    const firings = {
      trialsFor: (removed) => files.map((file) => ({ file, removed, tests: ['second'] })),
      passingTests: () => ['first', 'second'],
    };
    const run = async (trials) =>
      new Map(trials.map((trial) => [trial, [{ name: 'second', ms: 1, fired: ['g'], errors: errorsOf(trial) }]]));
    return (await judge(['g'], { firings, run, filesMax: 5 })).get('g').outcome;
  }

  it.each([
    ['AssertionError: expected 1 to be 2', 'noticed'],
    ['TypeError: a.b is not a function', 'crash-or-timeout'],
    ["AssertionError: expected 'Cannot read properties of undefined' to match /refused/", 'crash-or-timeout'],
    ['Error: Test timed out in 180000ms.', 'crash-or-timeout'],
  ])('on %s is %s', async (error, outcome) => {
    expect(await outcomeOf(({ removed }) => (removed ? [error] : []))).toBe(outcome);
  });

  it('ignores a test that also fails with the guard', async () => {
    expect(await outcomeOf(() => ['AssertionError'])).toBe('crash-or-timeout');
  });

  it('runs the whole file if the selected test needs an earlier one', async () => {
    expect(await outcomeOf(({ removed, tests }) => (removed || tests.length < 2 ? ['Error'] : []))).toBe('noticed');
    expect(await outcomeOf(({ tests }) => (tests.length < 2 ? ['Error'] : []))).toBe('tests-pass');
  });

  it('tries the next file, and none if the guard never fires', async () => {
    const errorsOf = ({ removed, file }) => (removed && file === 'b' ? ['Error'] : []);
    expect(await outcomeOf(errorsOf, ['a', 'b'])).toBe('noticed');
    expect(await outcomeOf(errorsOf, [])).toBe('never-fires');
  });
});

it('records only changed tests, and those near a new guard', () => {
  const root = mkdtempSync(join(tmpdir(), 'robonet-firings-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const tests = ['slow', 'fast', 'failing'];
  const guards = [{ id: 'g', file: 'source' }];
  const open = () => new Firings(join(root, 'cache.json'), root, tests);
  for (const file of tests) writeFileSync(join(root, file), '');
  const first = open();
  expect(first.outdated(guards)).toEqual(tests);
  first.record('slow', [{ name: 'a', ms: 9, fired: ['g'], errors: [] }]);
  first.record('fast', [{ name: 'a', ms: 1, fired: ['g'], errors: [] }]);
  first.record('failing', [{ name: 'a', ms: 1, fired: ['g'], errors: ['Error'] }]);
  expect(
    open()
      .trialsFor('g')
      .map(({ file }) => file),
  ).toEqual(['fast', 'slow']);
  expect(open().outdated([...guards, { id: 'new', file: 'source' }])).toEqual(['slow', 'fast']);
  writeFileSync(join(root, 'slow'), 'changed');
  expect(open().outdated(guards)).toEqual(['slow']);
});
