import { spawnSync } from 'node:child_process';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { renderActivity } from './render.ts';
import { bindScript } from './shell-script.ts';

const DUMP = 'dump() { echo part; return 3; }\n';

describe.each(['/bin/sh', '/bin/bash'])('a pipeline in %s', (shell) => {
  function run(script) {
    const { run: words, env } = renderActivity({ run: `#!${shell}\n${DUMP}${script}` }, { item: 'a | b' });
    return spawnSync(words[0], words.slice(1), { env: { PATH: process.env['PATH'], ...env }, encoding: 'utf8' });
  }

  it.each([
    'dump | gzip >/dev/null',
    'sh -c "exit 3" | cat; echo reached',
    'A=1 dump 2>&1 | cat | cat # comment',
    'echo a | dump |\n  cat',
    'dump \\\n  | cat',
    'text=$(dump | cat)',
    'text="$(dump | cat)"',
    '{ dump; echo reached; } | cat',
    '(dump | cat)',
    'for name in a b; do dump; done | cat',
    'for name do :; done; if true; then dump | cat; fi',
    'save() { dump | cat; }; save',
    'save(){ dump | cat; }; save',
    'save ()\n{\n  dump | cat\n}\nsave',
    'case a in a|b) dump | cat;; (c|d) ;; esac',
    'dump | cat || exit 1',
    'dump <<END | cat\n| text\nEND\necho reached',
    'dump ${{ item }} | cat -- - ${{ item }} 2>/dev/null',
    'grep a /missing | wc -l',
    'dump | head -n 5',
    'dump | grep -qv part',
  ])('fails: %j', (script) => {
    const { status, stdout, stderr } = run(script);
    expect(stderr).toMatch(/^a command before \| exited with [23]$/m);
    expect(stdout).not.toContain('reached');
    expect(status).toBe(1);
  });

  it.each([
    ['yes | head -n 1', 'y\n'],
    ['while :; do echo y; done | head -n 1', 'y\n'],
    ['seq 1000000 | cat | head -n 1', '1\n'],
    ['if seq 1000000 | grep -q 1; then echo found; fi', 'found\n'],
    ['seq 3 | LC_ALL=C grep x | wc -l', '0\n'],
    ["trap '' PIPE; yes | head -n 1", 'y\n'],
    [`sh -c "trap '' PIPE; yes" | cat | head -n 1`, 'y\n'],
    [`sh -c "trap '' PIPE; yes" | grep -Fq y`, ''],
    ['{ dump || true; } | cat', 'part\n'],
    ['dump | cat || echo failed', 'part\nfailed\n'],
    ['if ! dump | cat; then echo failed; fi', 'part\nfailed\n'],
    ['seq 1 | (exit 7) || echo $?', '7\n'],
    ['dump | (cat; exit 7) || echo $?', 'part\n7\n'],
    ['dump || expr $? | cat', 'part\n3\n'],
    ['case b in a|b) echo "a|b";; esac | cat', 'a|b\n'],
    ['case b in\n  (a | b) echo a\\|b\nesac', 'a|b\n'],
    ['seq 1 >| /dev/null; echo $((1 | 2))', '3\n'],
    ["cat <<'END' | cat\n${{ item }} $x\nEND", 'a | b $x\n'],
    ["seq 1 | sed 's/1/a|\\\nb/' | cat", 'a|\nb\n'],
    ['seq 2 | while read -r n; do seq "$n" | wc -l; done | cat', '1\n2\n'],
    ['seq 1 | cat & wait $!', '1\n'],
    ['set -u; set -- a; seq 1 | sed "s/1/$1/"', 'a\n'],
  ])('succeeds: %j', (script, stdout) => {
    expect(run(script)).toMatchObject({ status: 0, stdout });
  });

  it.runIf(shell === '/bin/bash').each([
    ['[[ b =~ ^(a|b)$ && b =~ a|b ]] && seq 1 |& cat', '1\n'],
    ['function one { seq 1 | cat; }; export -f one; bash --norc -ec one', '1\n'],
    ['for ((n = 0; n < 1; n++)); do seq 1; done | cat', '1\n'],
    ['dump | cat; echo "${PIPESTATUS[0]}"', 'part\n3\n'],
  ])('keeps the syntax of bash: %j', (script, stdout) => {
    expect(run(script)).toMatchObject({ status: 0, stdout, stderr: '' });
  });
});

it('reads any sequence of shell words to its end, and adds no line', async () => {
  const word = fc.constantFrom(
    ...'a | || & ; ;; ( ) $( { } if fi for do done case in esac f() [[ time " \n'.split(' '),
  );
  await fc.assert(
    fc.property(fc.array(word, { maxLength: 20 }), (words) => {
      const script = words.join(' ');
      expect(bindScript(script).command.at(-1).split('\n')).toHaveLength(script.split('\n').length);
    }),
    { seed: 131, numRuns: 2_000 },
  );
});
