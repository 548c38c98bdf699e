import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

/** Another agent's task runs while this one opens its sandbox. */
const SCENE = `
  import { spawn } from 'node:child_process';
  import { once } from 'node:events';
  import { existsSync } from 'node:fs';
  import { DYNAMIC_UIDS } from '#agent/platform/sandbox/accounts.ts';
  import { openUserSandbox } from '#agent/platform/sandbox/user-sandbox.ts';
  const task = spawn('sleep', ['100'], { uid: DYNAMIC_UIDS.first });
  const ended = once(task, 'exit');
  await openUserSandbox();
  task.kill('SIGUSR2');
  const [, signal] = await ended;
  console.log(JSON.stringify({ wasKilled: signal === 'SIGKILL', seesSystemd: existsSync('/run/systemd/system') }));`;

function inOwnNamespaces(options, env = {}) {
  const withSystemd = ['sh', '-c', 'mount -t tmpfs none /run && mkdir -p /run/systemd/system && exec "$@"', 'sh'];
  const node = [process.execPath, ...options, '--input-type=module', '--eval', SCENE];
  const words = ['--pid', '--fork', '--mount-proc', '--net', ...withSystemd, ...node];
  return JSON.parse(execFileSync('unshare', words, { env: { PATH: process.env.PATH, ...env }, stdio: 'pipe' }));
}

const asRoot = test.runIf(process.getuid() === 0);

asRoot("an agent under test reaches neither another agent's tasks nor systemd", () => {
  expect(inOwnNamespaces([])).toEqual({ wasKilled: true, seesSystemd: true });
  expect(inOwnNamespaces(['--import', './test/kit/own-processes.ts'])).toEqual({
    wasKilled: false,
    seesSystemd: false,
  });
});

asRoot('tasks never get the uids of accounts', () => {
  expect(() => inOwnNamespaces([], { ROBONET_FIRST_TASK_UID: '1000' })).toThrow('ROBONET_FIRST_TASK_UID must be');
});

test('every unit test has its own task uids', () => {
  expect(process.env.ROBONET_FIRST_TASK_UID).toMatch(/^\d+$/);
});
