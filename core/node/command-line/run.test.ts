import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import { completionVerb } from '#core/node/command-line/completion.ts';
import { runProgram } from '#core/node/command-line/run.ts';
import { dryRunOption, type ProgramSpec, under } from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';

const spec: ProgramSpec = {
  name: 'sample',
  version: '1.2.3',
  summary: 'a sample program',
  verbs: [
    {
      name: 'greet',
      summary: 'greet somebody',
      description: 'Kindly.\nAnd at length.',
      arguments: [{ form: '<name>', text: 'who', complete: () => Promise.resolve(['alice', 'alfred', 'bob']) }],
      options: [
        dryRunOption,
        { flags: '--wait <duration>', text: 'how long', parse: parseDuration },
        {
          flags: '--peer <address>',
          text: 'peers',
          repeatable: true,
          complete: () => Promise.resolve(['10.0.0.1', '10.0.0.2']),
        },
        { flags: '--no-start', text: 'do not start' },
      ],
      examples: [['sample greet Ada', 'greets Ada']],
      exits: [[EXIT.unavailable, 'nobody is there']],
      run: (invocation, { output }) => {
        output.line(
          `hello ${invocation.argument(0) ?? ''} ${String(invocation.number('wait'))} ${invocation.texts('peer').join('+')} ${String(invocation.flag('start'))}`,
        );
        output.document('greeting', { name: invocation.argument(0), dryRun: invocation.flag('dryRun') });
        return undefined;
      },
    },
    {
      name: 'fail',
      summary: 'fail with a fault',
      run: () => Promise.reject(new Fault('RN-CLI-003', 'stopped half way')),
    },
    {
      name: 'repeat',
      summary: 'fail with the words of a peer',
      run: () =>
        Promise.reject(new Fault('RN-CLI-003', 'it said \u001b]0;owned\u0007\u009b2J', { next: 'run \u202etxt' })),
    },
    {
      name: 'mistakes',
      summary: 'fail with two lines',
      run: () => Promise.reject(new Fault('RN-CLI-003', 'a:1:1: one\na:2:1: two')),
    },
    { name: 'crash', summary: 'fail with a bug', run: () => Promise.reject(new TypeError('x is not a function')) },
    {
      name: 'wait',
      summary: 'wait for the signal',
      run: (_invocation, { signal }) =>
        new Promise((resolve) => {
          if (signal.aborted) resolve(undefined);
          signal.addEventListener('abort', () => {
            resolve(undefined);
          });
        }),
    },
    {
      name: 'serve',
      summary: 'a service',
      endsOnSignal: true,
      run: (_invocation, { signal }) =>
        new Promise((resolve) => {
          signal.addEventListener('abort', () => {
            resolve(undefined);
          });
        }),
    },
    ...under('Decorate', [
      {
        name: 'paint',
        summary: 'paint something',
        arguments: [
          { form: '<colour>', text: 'which', choices: ['green', 'red'] },
          { form: '[things...]', text: 'what', isForeign: true },
        ],
        options: [{ flags: '--tone <tone>', text: 'how', choices: ['dark', 'light'] }],
        run: () => EXIT.ok,
      },
    ]),
    {
      name: 'keep',
      summary: 'acts itself, and has verbs',
      options: [{ flags: '--all-of-it', text: 'keep all' }],
      run: () => EXIT.ok,
      verbs: [{ name: 'list', summary: 'what is kept', run: () => EXIT.ok }],
    },
    { name: 'group', summary: 'several verbs', verbs: [{ name: 'one', summary: 'the one', run: () => EXIT.tryAgain }] },
    completionVerb('sample'),
  ],
};

async function run(
  line: string,
  signal = new AbortController().signal,
): Promise<{ code: number; out: string; err: string }> {
  let out = '';
  let err = '';
  const code = await runProgram(spec, {
    argv: line === '' ? [] : line.split(' '),
    env: {},
    stdout: {
      write: (text) => {
        out += text;
      },
    },
    stderr: {
      write: (text) => {
        err += text;
      },
    },
    signal,
  });
  return { code, out, err };
}

describe('a program', () => {
  it('runs the verb with its arguments, options and defaults', async () => {
    const { code, out, err } = await run('greet Ada --wait 1m30s --peer a --peer b');
    expect({ code, out, err }).toEqual({ code: 0, out: 'hello Ada 90000 a+b true\n', err: '' });
    expect((await run('greet Ada --no-start')).out).toContain('false');
  });

  it('prints exactly one document with --json wherever the flag stands', async () => {
    for (const line of ['greet Ada --json --dry-run', '--json greet --dry-run Ada']) {
      expect(JSON.parse((await run(line)).out)).toEqual({ v: 1, type: 'greeting', name: 'Ada', dryRun: true });
    }
  });

  it('suggests the verb that was meant and exits 64', async () => {
    const { code, out, err } = await run('gret Ada');
    expect(code).toBe(EXIT.usage);
    expect(out).toBe('');
    expect(err).toContain("unknown command 'gret' (did you mean greet?)");
    expect(err).toContain('RN-CLI-001');
  });

  it('suggests the verb of a verb that was meant', async () => {
    const { code, err } = await run('keep lst');
    expect(code).toBe(EXIT.usage);
    expect(err).toContain('(did you mean list?)');
    expect((await run('list')).err).toContain("unknown command 'list' (did you mean keep list?)");
  });

  it('suggests the option that was meant, global ones too', async () => {
    expect((await run('greet Ada --dryrun')).err).toContain('did you mean --dry-run?');
    expect((await run('greet Ada --jsn')).err).toContain('did you mean --json?');
  });

  it('suggests the choice that was meant, and where words for others go', async () => {
    expect((await run('paint gren')).err).toContain('(did you mean green?)');
    expect((await run('paint --tone drk')).err).toContain('(did you mean dark?)');
    for (const line of ['paint green -a wall', 'paint green wall -v'])
      expect(await run(line)).toMatchObject({ code: EXIT.usage, err: expect.stringContaining('Put -- in front') });
    for (const line of ['paint green wall --version', 'paint -v green wall', 'paint green -- wall -v'])
      expect((await run(line)).code, line).toBe(EXIT.ok);
    expect((await run('greet Ada -a')).err).not.toContain('Put --');
  });

  it('shows verbs by topic, and with a verb only the options that hold for it', async () => {
    const { out } = await run('--help');
    expect(out.indexOf('Decorate:')).toBeGreaterThan(out.indexOf('greet'));
    expect(out.slice(out.indexOf('Decorate:'))).toContain('paint');
    expect((await run('keep list --help')).out).toContain('--json');
    expect((await run('keep list --help')).out).not.toContain('--all-of-it');
  });

  it('names what a value should have looked like', async () => {
    const { code, err } = await run('greet Ada --wait soon');
    expect(code).toBe(EXIT.usage);
    expect(err).toContain('1h30m');
  });

  it('reports usage errors as JSON with --json', async () => {
    const { code, out, err } = await run('greet --json');
    expect(code).toBe(EXIT.usage);
    expect(err).toBe('');
    expect(JSON.parse(out)).toMatchObject({
      v: 1,
      type: 'error',
      error: { code: 'RN-CLI-001', message: "missing required argument 'name'", retry: 'never', exit: 64 },
    });
  });

  it('prints no control character that came with an error, as text or as JSON', async () => {
    expect((await run('repeat')).err).not.toMatch(/[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u202e]/u);
    const { out } = await run('repeat --json');
    expect(out).not.toMatch(/[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u202e]/u);
    expect(JSON.parse(out)).toMatchObject({ error: { message: 'it said \u001b]0;owned\u0007\u009b2J' } });
  });

  it('prints each line of a message on its own, indented', async () => {
    expect((await run('mistakes')).err).toContain('sample: a:1:1: one\n    a:2:1: two\n  effect');
  });

  it('prints a fault with effect, next step and code, and exits as the catalogue says', async () => {
    const { code, err } = await run('fail');
    expect(code).toBe(EXIT.interrupted);
    expect(err).toMatch(/sample: stopped half way\n {2}effect .*\n {2}next .*\n {2}code {4}RN-CLI-003\n/);
  });

  it('keeps stack traces of unexpected errors for -v', async () => {
    expect((await run('crash')).code).toBe(EXIT.failed);
    expect((await run('crash')).err).not.toContain('    at ');
    expect((await run('crash -v')).err).toContain('TypeError: x is not a function\n');
  });

  it('shows examples and exit codes in --help and exits 0', async () => {
    const { code, out } = await run('greet --help');
    expect(code).toBe(0);
    expect(out).toContain('sample greet Ada  greets Ada');
    expect(out).toContain(' 69  nobody is there');
    expect(out).toContain('--json');
    expect((await run('--help')).out).toContain('130  interrupted');
    expect((await run('--version')).out.trim()).toBe('1.2.3');
  });

  it('shows help on stderr and exits 64 when the verb is missing', async () => {
    for (const line of ['', 'group']) {
      const { code, out, err } = await run(line);
      expect([code, out]).toEqual([EXIT.usage, '']);
      expect(err).toContain('Usage: sample');
    }
    expect((await run('group one')).code).toBe(EXIT.tryAgain);
    for (const line of ['--json', 'group --json']) {
      const { code, out, err } = await run(line);
      expect([code, err]).toEqual([EXIT.usage, '']);
      expect(JSON.parse(out)).toMatchObject({
        type: 'error',
        error: { code: 'RN-CLI-001', message: 'a command is missing' },
      });
    }
  });

  it('exits 130 when interrupted, 0 when a service is told to stop or the reader of stdout has left', async () => {
    const interrupting = new AbortController();
    const waiting = run('wait', interrupting.signal);
    interrupting.abort('interrupted');
    expect((await waiting).code).toBe(EXIT.interrupted);
    const stopping = new AbortController();
    const serving = run('serve', stopping.signal);
    await new Promise(setImmediate);
    stopping.abort('interrupted');
    expect((await serving).code).toBe(EXIT.ok);
    const closing = new AbortController();
    const following = run('wait', closing.signal);
    closing.abort('output-closed');
    expect((await following).code).toBe(EXIT.ok);
  });

  it('lets a verb choose by its options how long it may clean up', async () => {
    const verb = {
      name: 'move',
      summary: 'clean up slowly',
      cleanUpMsMax: (invocation) => (invocation.flag('quiet') ? 5_000 : undefined),
      run: () => new Promise((resolve) => setTimeout(resolve, 50, EXIT.failed)),
    };
    const silent = { write: () => undefined };
    const io = { env: {}, stdout: silent, stderr: silent, signal: AbortSignal.abort('output-closed') };
    const exitOf = (...argv) => runProgram({ ...spec, cleanUpMsMax: 1, verbs: [verb] }, { ...io, argv });
    expect([await exitOf('move'), await exitOf('move', '--quiet')]).toEqual([EXIT.ok, EXIT.failed]);
  });
});

describe('completion', () => {
  it('knows verbs, options and dynamic values', async () => {
    const answers: string[] = [];
    const write = console.log;
    console.log = (text: string) => void answers.push(text);
    try {
      await run('complete -- gr');
      await run('complete -- greet --dr');
      await run('complete -- greet al');
      await run('complete -- greet --peer 10');
    } finally {
      console.log = write;
    }
    expect(answers).toEqual(
      expect.arrayContaining([
        'greet\tgreet somebody',
        '--dry-run\tshow what would be done, without doing it',
        'alice\t',
        'alfred\t',
        '10.0.0.1\t',
        '10.0.0.2\t',
      ]),
    );
  });

  it('offers one candidate per line: no long description gets in between', async () => {
    const answers: string[] = [];
    const write = console.log;
    console.log = (text: string) => void answers.push(text);
    try {
      await run('complete -- ');
    } finally {
      console.log = write;
    }
    const lines = answers.flatMap((text) => text.split('\n')).filter((line) => line !== '');
    expect(lines.length).toBeGreaterThan(5);
    for (const line of lines) expect(line).toMatch(/^(:\d+|[a-z]+\t.+)$/);
  });

  it('works in a bare bash, for two programs, and never runs what is being typed', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'completion-'));
    try {
      for (const program of ['sample', 'other']) {
        // Stands for the program: prints what it would be asked, and answers.
        writeFileSync(
          join(folder, program),
          '#!/bin/sh\nshift 2; for word in "$@"; do echo "<$word>" >> asked; done; printf "greet\\tgreet somebody\\ngroup\\tseveral\\nkeep\\n:4\\n"\n',
          { mode: 0o755 },
        );
      }
      writeFileSync(join(folder, 'sample.bash'), (await run('completion bash')).out);
      writeFileSync(join(folder, 'other.bash'), (await run('completion bash')).out.replaceAll('sample', 'other'));
      const script = [
        'set -eu; source ./sample.bash; source ./other.bash; source ./sample.bash; complete -p sample other',
        'try() { COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); __sample_complete || true; echo "[${COMPREPLY[*]}]"; }',
        "try sample gr; try sample ''; try sample greet '$(touch ran)' 'x'",
      ].join('\n');
      const out = execFileSync('/bin/bash', ['--norc', '-c', script], {
        cwd: folder,
        env: { PATH: `${folder}:/usr/bin:/bin` },
        stdio: ['ignore', 'pipe', 'pipe'],
      }).toString();
      expect(out).toContain('complete -o default -F __sample_complete sample');
      expect(out.match(/^\[.*\]$/gm)).toEqual(['[greet group]', '[greet group keep]', '[]']);
      expect(readFileSync(join(folder, 'asked'), 'utf8')).toBe('<gr>\n<>\n<greet>\n<$(touch ran)>\n<x>\n');
      expect(existsSync(join(folder, 'ran'))).toBe(false);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it('refuses a shell it does not know, with the choices', async () => {
    const { code, err } = await run('completion tcsh');
    expect(code).toBe(EXIT.usage);
    expect(err).toContain('fish');
    expect(err).toContain('sample completion --help');
  });
});
