import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { evaluate, isTrue, referencesOf } from './expressions.ts';
import { renderActivity } from './render.ts';

describe('expressions', () => {
  const scope = { inputs: { n: '10', word: 'abc', none: '', json: '{"list":[1,{"a-b":2}]}', lines: 'a\n\nb\n' } };

  it.each([
    ['inputs.n > 9', true],
    ['inputs.n > -1.5 && -2 < -1', true],
    ["inputs.n == '10.0'", true],
    ['inputs.word > 9 || inputs.word < 9', false],
    ["inputs.none || 'default'", 'default'],
    ['inputs.json.list[1].a-b', 2],
    ['inputs.json.missing.deeper', null],
    ['inputs.constructor', null],
    ["contains(inputs.word, 'b') && !contains(inputs.json.list, 3)", true],
    ["join(inputs.lines, ',')", 'a,b'],
    ['length(inputs.none)', 0],
  ])('%s is %j', (source, expected) => {
    referencesOf(source);
    expect(evaluate(source, scope)).toEqual(expected);
  });

  it.each(['inputs.word.toUpperCase()', 'constructor("x")', 'a ? b : c', 'a b', '', 'this', '('.repeat(5_000)])('refuses %.30s', (source) => {
    expect(() => referencesOf(source)).toThrow(/cannot read|at most/);
  });

  it('takes the false words of commands as false', () => {
    expect(['', 'false', '0', null, [], 'no', '00', {}].map(isTrue)).toEqual([false, false, false, false, false, true, true, true]);
  });
});

describe('a value in a script', () => {
  const value = `a  'b' "c" $(echo d) \`echo e\` \\ * ; $HOME\n#f`;

  it.each([
    ['printf %s ${{ item }}', value],
    ['printf %s "<${{ item }}>"', `<${value}>`],
    ["printf %s '<${{ item }}>'", `<${value}>`],
    [`# it's a comment\nprintf %s "it's" \\" \${{ item }}`, `it's"${value}`],
    ['printf %s "$(printf %s ${{ item }})" "(${{ item }})"', `${value}(${value})`],
    ["cat <<END\nit's ${{ item }}\nEND\nprintf %s ${{ item }}", `it's ${value}\n${value}`],
    ['case x in x) printf %s ${{ item }};; esac', value],
  ])('stays text in %j', (script, expected) => {
    const { run, env } = renderActivity({ run: script }, { item: value });
    expect(execFileSync(run[0], run.slice(1), { env: { PATH: process.env['PATH'], ...env }, encoding: 'utf8' })).toBe(expected);
  });

  it('keeps its type in `with`, and never selects all nodes by being empty', () => {
    expect(renderActivity({ with: { a: '${{ item }}', b: ' ${{ item }}' } }, { item: [1] }).with).toEqual({ a: [1], b: ' [1]' });
    expect(() => renderActivity({ action: 'reboot', on: '${{ item }}' }, { item: [] })).toThrow('names no node');
    expect(() => renderActivity({ action: 'reboot', needs: '${{ item }}' }, { item: '' })).toThrow('would select every node');
  });
});
