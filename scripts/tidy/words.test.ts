import { describe, expect, test } from 'vitest';
import { codeOnly } from '#scripts/tidy/code-text.ts';
import { checkConstructs, checkPurity } from '#scripts/tidy/words.ts';

const tree = (files: Record<string, string>): ReadonlyMap<string, string> => new Map(Object.entries(files));

describe('purity', () => {
  test.each([
    ['Promise', 'export function f(): Promise<void> { return g(); }'],
    ['new Date', 'const x = new Date(0);'],
    ['top-level let', 'let count = 0;'],
    ['top-level let', 'export var count = 0;'],
  ])('%s in a pure folder is reported', (name, text) => {
    expect(checkPurity(tree({ 'mesh/trust/score.ts': text })).problems[0]).toContain(`mesh/trust/score.ts:1: ${name}`);
  });

  test('comments, strings, local variables and shells are left alone', () => {
    const files = tree({
      'mesh/trust/score.ts':
        "// await Date.now\nexport const text = 'await Promise';\nexport function f() {\n  let x = 1;\n  return x;\n}",
      'core/node/clock.ts': 'export const now = async () => Date.now();',
      'mesh/trust/score.test.ts': 'const x = await Promise.resolve(Date.now());',
    });
    expect(checkPurity(files)).toEqual({ looked: 1, problems: [] });
  });
});

describe('banned constructs', () => {
  test.each([
    ['barrel', "export * from './x.ts';"],
    ['barrel', "export { x } from './x.ts';"],
    ['barrel', "export type { X } from './x.ts';"],
  ])('%s is reported: %s', (name, text) => {
    expect(checkConstructs(tree({ 'agent/x.ts': text })).problems[0]).toContain(`agent/x.ts:1: ${name}`);
  });
});

describe('code without comments and strings', () => {
  test('keeps the length, the lines and the code', () => {
    const text = "const a = 'x'; // note\n/* block\n   more */ const b = `t ${a + '}'} u`;\n";
    const code = codeOnly(text);
    expect(code).toHaveLength(text.length);
    expect(code.split('\n')).toHaveLength(4);
    expect(code).not.toMatch(/note|block|more|x| t /);
    expect(code).toMatch(/const b = .*a \+/);
  });
});
