/** Runs the real vitest on a project of a few files. */
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { affectedTests } from './affected.ts';
import { Checkout } from './checkout.ts';
import { imageTestsOf, KINDS } from './image-suites.ts';
import { ResultTable } from './result-table.ts';
import { parseTimeLimit } from './run-options.ts';
import { keyOf } from './suites.ts';
import { EXIT_INCOMPLETE, TestRun } from './test-run.ts';

const repository = join(import.meta.dirname, '../..');
const SUITE = { projects: ['small'] };
const CONFIG = "export default { test: { projects: [{ test: { name: 'small', include: ['*.test.ts'] } }] } };";

const testOf = (body, imports = '') =>
  `import { expect, test } from 'vitest';\n${imports}\ntest('the case', async () => { ${body} });\n`;

function project(files) {
  const top = mkdtempSync(join(tmpdir(), 'test-run-'));
  onTestFinished(() => rmSync(top, { recursive: true }));
  const root = join(top, 'project');
  const tablePath = join(top, 'results.jsonl');
  const write = (path, text) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  for (const [path, text] of Object.entries({ 'vitest.config.ts': CONFIG, ...files })) write(path, text);
  symlinkSync(join(repository, 'node_modules'), join(root, 'node_modules'));
  const printed = [];
  const logPath = join(top, 'test.log');
  const start = (options = {}) => {
    printed.length = 0;
    const print = (text) => printed.push(text);
    const table = new ResultTable(tablePath);
    return new TestRun({ root, logPath, resume: true, continuation: 'again', print, table, ...options });
  };
  const tests = Object.keys(files).filter((path) => path.endsWith('.test.ts'));
  return {
    root,
    tablePath,
    write,
    start,
    output: () => printed.join(''),
    log: () => readFileSync(logPath, 'utf8'),
    pending: (options) => start(options).pendingOf(SUITE, tests),
    async run() {
      const run = start();
      await run.vitest('small', SUITE, run.pendingOf(SUITE, tests));
      return run.finish();
    },
  };
}

describe('a run of tests', () => {
  test('prints failures and totals, and a resumed run repeats only what failed or has new inputs', async () => {
    const small = project({
      'good.test.ts': testOf("console.log('chatter'); expect(one).toBe(1);", "import { one } from './one.ts';"),
      'one.ts': 'export const one = 1;',
      'other.ts': 'export const two = 2;',
      'bad.test.ts': testOf("expect('left').toBe('right');"),
      'unloadable.test.ts': testOf('', "import './missing.ts';"),
    });
    expect(await small.run()).toBe(1);
    expect(small.output()).toContain("expected 'left' to be 'right'");
    expect(small.output()).toMatch(/\n1 passed, 2 failed, 0 skipped\n$/);
    expect(small.output()).not.toContain('chatter');
    expect(small.log()).toContain('chatter');

    const failed = ['bad.test.ts', 'unloadable.test.ts'];
    appendFileSync(small.tablePath, '\n{"name":"cut sho');
    small.write('other.ts', 'export const two = 3;');
    expect(small.pending()).toEqual(failed);
    expect(small.pending({ resume: false })).toEqual(['good.test.ts', ...failed]);
    small.write('one.ts', 'export const one = 2 - 1;');
    expect(small.pending()).toEqual(['good.test.ts', ...failed]);
  });

  test('names each skipped test', async () => {
    const skipped = "test.runIf(false)('needs root', () => expect(0).toBe(0));";
    const small = project({ 'some.test.ts': testOf('expect(1).toBe(1);') + skipped });
    expect(await small.run()).toBe(0);
    expect(small.output()).toContain('Skipped (1):\n  some.test.ts > needs root\n');
  });

  test('counts no file as passed if vitest fails outside a test', async () => {
    const stray = "void Promise.reject(new Error('stray')); await new Promise((end) => setTimeout(end, 10));";
    const small = project({ 'stray.test.ts': testOf(stray) });
    expect(await small.run()).toBe(1);
    expect(small.pending()).toEqual(['stray.test.ts']);
  });

  test('records a file as soon as it ends, and lists what the time limit has left', async () => {
    const small = project({ 'quick.test.ts': testOf('expect(1).toBe(1);') });
    expect(await small.run()).toBe(0);
    small.write('endless.test.ts', testOf('await new Promise((end) => setTimeout(end, 4000));'));
    const run = small.start({ timeLimitMs: 50 });
    await run.vitest('small', SUITE, run.pendingOf(SUITE, ['quick.test.ts', 'endless.test.ts']));
    expect(await run.step('fuzz', () => Promise.resolve())).toBe(false);
    expect(run.finish()).toBe(EXIT_INCOMPLETE);
    expect(small.output()).toContain('Not run (2):\n  endless.test.ts\n  fuzz\n\nThe time limit has ended this run');
  });

  test('records nothing about a file that was edited during the run', async () => {
    const small = project({ 'one.ts': 'export const one = 1;' });
    const run = small.start();
    const later = () => new Promise((end) => setTimeout(end, 20));
    await run.step('check', () => later().then(() => small.write('one.ts', 'export const one = 1;')), {
      isRecorded: true,
    });
    let runs = 0;
    const again = () =>
      small.start().step(
        'check',
        async () => {
          runs++;
        },
        { isRecorded: true },
      );
    await later().then(again);
    await again();
    expect(runs).toBe(1);
  });
});

describe('the key of a test file', () => {
  const FILES = {
    'test/a.test.ts': "import '../lib/a.ts'; run('lib/program.ts'); run(join(tools, 'sink.ts')); glob('cases/*.ts');",
    'test/tools/sink.ts': '1',
    'test/cases/first.ts': '1',
    'test/cases/other.test.ts': '1',
    'test/guide.test.ts': "read('docs/guide.md');",
    'lib/a.ts': "export const load = () => import('./lazy.ts'), example = (name) => import(`./examples/${name}.ts`);",
    'lib/examples/first.ts': '1',
    'lib/sink.ts': '1',
    'lib/lazy.ts': '1',
    'lib/program.ts': '1',
    'lib/script.sh': '1',
    'docs/guide.md': '1',
  };

  test.each([
    ['lib/lazy.ts', ['test/a.test.ts']],
    ['lib/program.ts', ['test/a.test.ts']],
    ['test/tools/sink.ts', ['test/a.test.ts']],
    ['test/cases/first.ts', ['test/a.test.ts']],
    ['test/cases/new.ts', ['test/a.test.ts']],
    ['lib/examples/first.ts', ['test/a.test.ts']],
    ['lib/sink.ts', []],
    ['test/cases/other.test.ts', []],
    ['docs/guide.md', ['test/guide.test.ts']],
    ['lib/script.sh', ['test/a.test.ts', 'test/guide.test.ts']],
    ['vitest.config.ts', ['test/a.test.ts', 'test/guide.test.ts']],
  ])('changes with %s for %j', (path, expected) => {
    const { root, write } = project(FILES);
    const before = new Checkout(root);
    write(path, '2');
    const after = new Checkout(root);
    const tests = ['test/a.test.ts', 'test/guide.test.ts'];
    expect(tests.filter((file) => keyOf(before, SUITE, file) !== keyOf(after, SUITE, file))).toEqual(expected);
  });

  test("covers every file of this repository's test code, however a test loads it", () => {
    // A contributor runs these programs, and no test does.
    const byHand = /^test\/(?:vectors\/write-|sim\/objects\/run\.ts$)/;
    const checkout = new Checkout(repository);
    const reached = new Set(checkout.paths.filter((path) => path.endsWith('.test.ts')));
    for (const path of reached) for (const used of checkout.usedBy(path)) reached.add(used);
    const testCode = checkout.paths.filter((path) => path.startsWith('test/') && checkout.codeOf(path) !== '');
    expect(testCode.filter((path) => !reached.has(path) && !byHand.test(path))).toEqual([]);
  });

  test('differs for other executables, settings or test names', () => {
    const checkout = new Checkout(project(FILES).root);
    const variants = [
      {},
      { inputs: () => ({ executables: 'new' }) },
      { settings: { FULL: '1' } },
      { testNames: 'bios' },
    ];
    expect(new Set(variants.map((variant) => keyOf(checkout, { ...SUITE, ...variant }, 'test/a.test.ts'))).size).toBe(
      4,
    );
  });
});

test('a change affects the tests that import it and those of its feature, but not every test that starts an agent', () => {
  const { root } = project({
    'agent/features.ts': "import './features/work/clock/service.ts';",
    'agent/features/work/clock/service.ts': "import './rule.ts';",
    'agent/features/work/clock/rule.ts': '1',
    'agent/features/work/clock/rule.test.ts': "import './rule.ts';",
    'agent/features/work/clock/agents.test.ts': "import '#agent/features.ts';",
    'agent/features/work/valves/agents.test.ts': "import '#agent/features.ts';",
    'test/caller.test.ts': "import '#agent/features.ts'; call('clock.read');",
  });
  expect(Object.fromEntries(affectedTests(new Checkout(root), ['agent/features/work/clock/rule.ts']))).toEqual({
    'agent/features/work/clock/rule.test.ts': 1,
    'agent/features/work/clock/agents.test.ts': 3,
    'test/caller.test.ts': 3,
  });
});

test('each kind of test:images that is no stage has a test file, and a part of a file is not taken for the whole', () => {
  const checkout = new Checkout(repository);
  const kinds = new Set(imageTestsOf(checkout, KINDS).flatMap((each) => each.kinds));
  expect(KINDS.filter((kind) => !kinds.has(kind))).toEqual(['debian-12', 'npm']);
  const { root } = project({ 'test/images/pc.test.ts': "describe.each(['bios', 'uefi'])('kind %s')" });
  const namesOf = (chosen) => imageTestsOf(new Checkout(root), chosen).map(({ suite }) => suite.testNames);
  expect([namesOf(KINDS), namesOf(['uefi']), namesOf(['phone'])]).toEqual([[undefined], ['kind uefi(?![\\w-])'], []]);
});

test('a time limit needs its unit', () => {
  expect(['90s', '45m', '1.5h'].map(parseTimeLimit)).toEqual([90_000, 2_700_000, 5_400_000]);
  for (const wrong of ['45', '0m', 'soon']) expect(() => parseTimeLimit(wrong)).toThrow('such as 90s');
});
