import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';

const PROGRAM = `
  const { refuseInput } = await import(${JSON.stringify(`${import.meta.dirname}/unread-input.ts`)});
  try {
    const unread = await refuseInput(process.stdin, { note: console.log });
    console.log('runs');
    process.kill(Number(process.env.SHELL_PID), 'SIGUSR1');
    await new Promise((resolve) => setTimeout(resolve, 300));
    await unread?.checkAgain();
  } catch (error) {
    console.log(error.message);
  }`;
const REFUSAL = 'a --repeatable task cannot read standard input\n';

test.each([
  ['has data', 'echo data >&3', REFUSAL],
  ['is closed', 'exec 3>&-', 'runs\n'],
  ['gets data while the task runs', 'trap "echo data >&3" USR1', `runs\n${REFUSAL}`],
  ['stays silent', ':', expect.stringMatching(/^runs\n.*gets no standard input/)],
])(
  'a pipe that %s',
  (_, writer, expected) => {
    const script = `trap : USR1; export SHELL_PID=$$; exec 3> >(exec "$0" --input-type=module -e "$1"); ${writer}; until wait $!; do :; done`;
    const { stdout } = spawnSync('bash', ['--norc', '-c', script, process.execPath, PROGRAM], {
      encoding: 'utf8',
      timeout: 30_000,
    });
    expect(stdout).toEqual(expected);
  },
  40_000,
);
