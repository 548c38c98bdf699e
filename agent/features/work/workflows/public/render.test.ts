import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { evaluate, holds, referencesOf, render } from './expressions.ts';
import { renderActivity } from './render.ts';
import { isTrue } from './values.ts';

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

  it.each(['inputs.word.toUpperCase()', 'constructor("x")', 'a ? b : c', 'a b', '', 'this', '('.repeat(5_000)])(
    'refuses %.30s',
    (source) => {
      expect(() => referencesOf(source)).toThrow(/cannot read|at most/);
    },
  );

  it('takes the false words of commands as false', () => {
    expect(['', 'false', '0', null, [], 'no', '00', {}].map((value) => isTrue(value, 1))).toEqual([
      false,
      false,
      false,
      false,
      false,
      true,
      true,
      true,
    ]);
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
    expect(execFileSync(run[0], run.slice(1), { env: { PATH: process.env['PATH'], ...env }, encoding: 'utf8' })).toBe(
      expected,
    );
  });

  it('keeps its type in `with`, and never selects all nodes by being empty', () => {
    expect(renderActivity({ with: { a: '${{ item }}', b: ' ${{ item }}' } }, { item: [1] }).with).toEqual({
      a: [1],
      b: ' [1]',
    });
    expect(() => renderActivity({ action: 'reboot', on: '${{ item }}' }, { item: [] })).toThrow('names no node');
    expect(() => renderActivity({ action: 'reboot', needs: '${{ item }}' }, { item: '' })).toThrow(
      'would select every node',
    );
  });
});

describe('the current rules', () => {
  const json = '{"id": 1234567890123456789, "v": 3.10, "names": ["abc"]}';
  const scope = {
    rules: 2 as const,
    trigger: {},
    inputs: { stage: 'prod', version: '3.10', no: 'No', zero: '0', json, disk: '91%' },
    skipped: null,
  };

  it.each([
    ["'${{ inputs.stage }}' != 'prod'", false],
    ['"to-${{ inputs.stage }}" == \'to-prod\' && ${{ inputs.zero }} < 1', true],
    ["inputs.version == '3.1'", false],
    ["inputs.version == 3.1 && inputs.version > '3.2.1'", true],
    ['inputs.no || inputs.zero', false],
    ['inputs.no == false', true],
    ["inputs.json.id == '1234567890123456788'", false],
    ["contains(inputs.json.names, 'b')", false],
    ["inputs.disk > '100%'", false],
    ['inputs.json.missing || skipped.size > 1', false],
  ])('%s is %s', (condition, expected) => expect(holds(condition, scope)).toBe(expected));

  it('keeps spellings and zeros, and has defaults', () => {
    const text =
      "${{ inputs.json.id }} ${{ inputs.json.v }} ${{ inputs.zero || 5 }} ${{ inputs.json.x || 5 }} ${{ inputs.no && 'a' || 'b' }}${{ trigger.name }}";
    expect(render(text, scope)).toBe('1234567890123456789 3.10 0 5 b');
  });

  it('fails on a missing field and on values without an order', () => {
    expect(() => render('/data/${{ inputs.json.di }}', scope)).toThrow("no field 'di'");
    expect(() => holds('inputs.disk > 90', scope)).toThrow('cannot compare "91%"');
  });
});

describe.each(['/bin/sh', '/bin/bash'])('values under %s', (shell) => {
  const output = (script: string, item: string): string => {
    const { run, env } = renderActivity(
      { run: `#!${shell}\n${script.replaceAll('@', () => '${{ item }}')}` },
      { item },
    );
    return execFileSync(run[0], run.slice(1), { env: { PATH: process.env['PATH'], ...env }, encoding: 'utf8' });
  };
  const forms = [
    'printf %s "<"@">"',
    "printf %s '<@>'",
    'printf %s "`printf \'<%s>\' @`"',
    'v=`printf %s "<@>"`; printf %s "$v"',
    'printf %s "`printf %s \\"<@>\\"`"',
    'v=`w=\\`printf %s "<@>"\\`; printf %s "\\$w"`; printf %s "$v"',
    'printf %s "$(case x in x) printf \'<%s>\' @;; esac)"',
    'printf %s "${unset:-<@>}"',
    'printf "<%s>" ${unset:-@}',
    'v="$(cat <<\'E-F\'\n<@>\nE-F\n)"; printf %s "$v"',
    'v=$(cat <<-END\n\t<${unset:-@}>\n\tEND\n); printf %s "$v"',
    'cat <<A >/dev/null; printf "<%s>" @\n"@\nA',
    'v=@.x; printf "<%s>" "${v%.x}" # it\'s @',
  ];
  const noise = [
    '',
    ": $((1 << 2)) 'a\"b' \\' a#b",
    "# don't",
    ': <<"X"\n`\'$(\nX',
    'f() { (: ")"); }',
    ': "${#PATH} $$ \\""',
  ];

  it('arrive whole in every context', async () => {
    const value = fc.string({ unit: fc.constantFrom(...'a é\n\t\'"`\\$*?#;&|(){}[]<>!~-'.split('')), maxLength: 12 });
    const parts = fc.tuple(fc.constantFrom(...noise), fc.shuffledSubarray(forms, { minLength: forms.length }), value);
    const arrives = ([between, chosen, item]) =>
      expect(output(chosen.join(`\n${between}\n`), item)).toBe(`<${item}>`.repeat(forms.length));
    await fc.assert(
      fc.property(parts, (drawn) => {
        arrives(drawn);
      }),
      { seed: 1, numRuns: 25, endOnFailure: true },
    );
  });

  it('leave the rest of a quoted here-document as it is', () => {
    expect(output("cat <<'END'\n$HOME `id` \\n $@ \\\nEND\necho @", 'a b')).toBe('$HOME `id` \\n $a b \\\na b\n');
  });

  it('are whole numbers in arithmetic', () => {
    expect(output('echo $(( (@ + 1) * 2 )) "$((@))" @', '08')).toBe('18 8 08\n');
    expect(() => output('echo $((@))', 'a[1]')).toThrow('whole number');
  });
});

it('refuses to pass on output that was not UTF-8', () => {
  const item = Buffer.from([0x63, 0xe9]).toString();
  expect(() => renderActivity({ run: 'cat', stdin: '${{ item }}' }, { item, rules: 2 })).toThrow('not UTF-8');
  expect(renderActivity({ run: 'cat', stdin: '${{ item }}' }, { item }).stdin).toBe(item);
});

it('runs a script with the interpreter of its first line', () => {
  const scripts = [
    "#!/usr/bin/env bash\n[[ ${{ item }} -gt 9 ]] && echo $'a\\t${{ item }}'",
    '#!/usr/bin/awk -f\nBEGIN { print 1 + 1 }',
  ];
  const outputs = scripts.map((script) => {
    const { run, env } = renderActivity({ run: script }, { item: '010' });
    return execFileSync(run[0], run.slice(1), { env: { PATH: process.env['PATH'], ...env }, encoding: 'utf8' });
  });
  expect(outputs).toEqual(['a\t010\n', '2\n']);
});
