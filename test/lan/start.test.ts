/** `npm start` at a terminal. The demonstration checks the app's record itself. */
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { forwardPage } from '#scripts/start/forward-page.ts';
import { startCommand } from './lab/command.ts';
import { keys } from './lab/terminal.ts';
import { waitFor } from './lab/wait-for.ts';

const SCRIPTS = join(import.meta.dirname, '../../scripts');
/** In a throw-away namespace of its own inside ours, as `npm start` runs it: its machines end with it. */
const DEMONSTRATION = [
  process.execPath,
  join(SCRIPTS, 'lab-shell.ts'),
  '--',
  process.execPath,
  join(SCRIPTS, 'start/demonstration.ts'),
];

test(
  'START at a terminal the screens are live, --choose takes one Pi, another joins by itself, the shell of --keep is on the laptop, and leaving it ends the rest',
  { timeout: 600_000 },
  async () => {
    const page = await forwardPage();
    onTestFinished(page.close);
    const shell = startCommand(
      [
        'script',
        '-q',
        '-f',
        '-e',
        '-c',
        `stty cols 140 rows 50; exec ${DEMONSTRATION.join(' ')} --choose --keep ${page.flags.join(' ')}`,
        '/dev/null',
      ],
      {
        keepInputOpen: true,
        timeoutMs: 580_000,
      },
    );
    const text = (): string => stripVTControlCharacters(shell.stdout());
    await waitFor('the question is there', { withinMs: 100_000, evidence: text }, () =>
      /Which machines should join[^]*◻/.test(text()),
    );
    shell.child.stdin?.write(keys.space);
    const { value: chosen } = await waitFor(
      'a Pi is marked',
      { withinMs: 20_000, evidence: text },
      () => /◼\s+(pi-\w+)/.exec(text())?.[1],
    );
    shell.child.stdin?.write(keys.enter);
    await waitFor('the progress of an upload is drawn', { withinMs: 100_000, everyMs: 20, evidence: text }, () =>
      /sending .*MiB of .*MiB/.test(text()),
    );
    await waitFor(
      'the shell is there',
      { withinMs: 480_000, evidence: text },
      () => text().includes('admin@laptop:~$') || shell.child.exitCode !== null,
    );
    expect(shell.child.exitCode, text()).toBeNull();
    shell.child.stdin?.write('echo "on $(hostname)"\r');
    await waitFor('the shell answers', { withinMs: 20_000, evidence: text }, () => /on laptop\r?\n/.test(text()));
    const [, origin, token] = /(http:\S+)\/#token=(\S+)/.exec(text())!;
    const overview = await fetch(`${origin}/api/page`, {
      method: 'POST',
      headers: { authorization: `Bearer ${token}` },
      body: '{"panel":"nodes"}',
    });
    const nodes = await overview.text();
    expect(nodes).toContain(chosen);
    expect(nodes).toContain('pi-kitchen');
    shell.child.stdin?.write('exit\r');
    expect((await shell.ended).code).toBe(0);
  },
);

test('START Ctrl-C ends it at once, with the exit code of an interruption', async () => {
  const running = startCommand(['script', '-q', '-f', '-e', '-c', `exec ${DEMONSTRATION.join(' ')}`, '/dev/null'], {
    keepInputOpen: true,
    timeoutMs: 120_000,
  });
  const text = (): string => stripVTControlCharacters(running.stdout());
  // With the prompt: `init` also prints this command, while sudo still holds the terminal and would swallow the key.
  await waitFor('the scan has started', { withinMs: 100_000, evidence: text }, () =>
    text().includes('$ provision --scan'),
  );
  running.child.stdin?.write('\u0003');
  const ended = await running.ended;
  expect(ended.code).toBe(130);
  expect(text()).not.toContain('Done.');
});
