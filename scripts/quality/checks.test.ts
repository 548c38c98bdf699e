/** The linter and the pure type check, with the project's configuration, must report a small broken tree. */
import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isPure } from '#scripts/tidy/words.ts';

const root = join(import.meta.dirname, '..', '..');
let folder = '';

/** One impure file in every folder of `core` and `mesh`, and in one that does not exist yet. */
const probes = ['core', 'mesh'].flatMap((top) => {
  const folders = readdirSync(join(root, top), { withFileTypes: true }).filter((entry) => entry.isDirectory());
  return [...folders.map(({ name }) => name), 'new'].map((name) => `${top}/${name}/probe.ts`);
});
const PROBE = "import { statSync } from 'node:fs';\n\nexport const probe = [statSync, Date.now(), setTimeout];\n";

const PLUGIN = 'scripts/quality/lint-rules.ts';
/** For each rule of the plugin, statements that it must report and statements that it must accept. */
const statements = {
  'no-array-literal-destructuring': {
    reported: ['const [a, b] = [x, y];', 'let [a, b] = [x, y] as const;', '[x, y] = [y, x];'],
    accepted: [
      'const [a, b] = pair;',
      'const [first] = [...set];',
      'const pair = [x, y];',
      'for (const [a, b] of [x, y]) f(a, b);',
    ],
  },
  'no-assignment-in-expression': {
    reported: [
      'a && (b = c);',
      'function f() { return (x ??= y); }',
      'f(() => (x = y));',
      'void (x = y);',
      'x = y = z;',
      '(x = 1), (y = 2);',
      'for (; (x = f()); ) g(x);',
    ],
    accepted: [
      'x ??= y;',
      '({ x } = y);',
      'f(() => { x = y; });',
      'for (x = 0; x < 9; x += 1) f(x);',
      'for (x = 0, y = 9; x < y; x += 1, y -= 1) f(x);',
    ],
  },
  'no-literal-error-code': {
    reported: [
      "f(error.code === 'RN-MESH-074');",
      "f(isFault(error, 'RN-MESH-074'));",
      "throw new Fault('RN-MESH-074', text);",
      "f({ code: 'RN-MESH-074' });",
      "f(['RN-MESH-074'].includes(code));",
      "switch (code) { case 'RN-MESH-074': f(); }",
    ],
    accepted: [
      'f(isFault(error, ERROR_CODE.noQuorum));',
      "f(defineErrors({ keyNotFound: { code: 'RN-KV-001' } }));",
      'throw new Fault(errors.keyNotFound, text);',
    ],
  },
};
const samples = Object.entries(statements).flatMap(([rule, { reported, accepted }]) =>
  [...reported, ...accepted].map((text, index) => ({
    rule,
    text,
    // Tests may compare error codes by number, so that rule's samples are source files.
    path: rule === 'no-literal-error-code' ? `agent/${rule}-${index}.ts` : `test/${rule}-${index}.test.ts`,
    isReported: reported.includes(text),
  })),
);

const broken: Readonly<Record<string, string>> = {
  ...Object.fromEntries(probes.map((path) => [path, PROBE])),
  ...Object.fromEntries(samples.map(({ path, text }) => [path, `${text}\n`])),
  'mesh/trust/clock.ts': 'export const now = (): number => Date.now();\n',
  'mesh/trust/timer.ts': 'export const later = (): unknown => setTimeout(() => undefined, 1);\n',
  'mesh/trust/disk.ts': "import { readFileSync } from 'node:fs';\n\nexport const read = readFileSync;\n",
  'mesh/trust/upward.ts': "import { read } from '#agent/any.ts';\n\nexport const up = read;\n",
  'core/time/first.ts':
    "import { type Second } from './second.ts';\n\nexport interface First {\n  readonly second: Second;\n}\n",
  'core/time/second.ts':
    "import { type First } from './first.ts';\n\nexport interface Second {\n  readonly first: First;\n}\n",
  'mesh/trust/async.ts': 'export const f = async () => 1;\n',
  'agent/unfinished.ts': '// FIXME\ntry { f(); } catch {}\n',
  'agent/any.ts': 'export const read: any = 1;\n\nexport default read;\n',
};

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'robonet-checks-'));
  for (const name of ['.oxlintrc.json', 'package.json', 'tsconfig.json', 'tsconfig.pure.json'])
    cpSync(join(root, name), join(folder, name));
  cpSync(join(root, PLUGIN), join(folder, PLUGIN));
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  for (const [path, text] of Object.entries(broken)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
});
afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
});

async function outputOf(tool: string, words: readonly string[]): Promise<string> {
  return await new Promise((settle) => {
    execFile(process.execPath, [join(root, 'node_modules', tool), ...words], { cwd: folder }, (_, stdout, stderr) => {
      settle(stdout + stderr);
    });
  });
}

describe('the linter', () => {
  let lines: readonly string[] = [];
  beforeAll(async () => {
    lines = (await outputOf('oxlint/bin/oxlint', ['--format', 'unix'])).split('\n');
  });
  const reported = (path: string): string => lines.filter((line) => line.includes(path)).join('\n');

  test.each([
    ['a clock in deciding code', 'mesh/trust/clock.ts', 'no-restricted-properties'],
    ['a timer in deciding code', 'mesh/trust/timer.ts', 'no-restricted-globals'],
    ['a node: module in deciding code', 'mesh/trust/disk.ts', 'no-restricted-imports'],
    ['an import that goes up', 'mesh/trust/upward.ts', 'no-restricted-imports'],
    ['a cycle of types', 'core/time/first.ts', 'no-cycle'],
    ['async in pure code', 'mesh/trust/async.ts', 'no-async-await'],
    ['a note for later', 'agent/unfinished.ts', 'no-warning-comments'],
    ['an empty catch', 'agent/unfinished.ts', 'no-empty'],
    ['any', 'agent/any.ts', 'no-explicit-any'],
    ['a default export', 'agent/any.ts', 'no-default-export'],
  ])('reports %s', (_, path, message) => {
    expect(reported(path)).toContain(message);
  });

  test.each(samples)('$rule on $text: $isReported', ({ rule, path, isReported }) => {
    expect(reported(path).includes(`robonet(${rule})`)).toBe(isReported);
  });

  test.each(['no-restricted-properties', 'no-restricted-globals', 'no-restricted-imports'])(
    'applies %s in exactly the pure folders',
    (rule) => {
      expect(probes.filter((path) => reported(path).includes(rule))).toEqual(probes.filter(isPure));
      expect(probes.filter(isPure)).toContain('mesh/store/probe.ts');
    },
  );
});

test('the linter says what to do instead', async () => {
  const output = (await outputOf('oxlint/bin/oxlint', [])).replace(/\s+/g, ' ');
  for (const advice of [
    'Time is the argument `now`',
    'Publish a deadline',
    'Deciding code does no I/O',
    'Imports only go down',
  ])
    expect(output).toContain(advice);
});

describe('the pure compiler', () => {
  test('does not know timers or node: modules', async () => {
    const output = await outputOf('typescript/bin/tsc', ['-p', 'tsconfig.pure.json']);
    expect(output).toContain("mesh/trust/timer.ts(1,37): error TS2304: Cannot find name 'setTimeout'");
    expect(output).toMatch(/mesh\/trust\/disk\.ts\(1,30\): error TS2\d+: Cannot find (module|name) 'node:fs'/);
    expect(probes.filter((path) => output.includes(path))).toEqual(probes.filter(isPure));
  });
});
