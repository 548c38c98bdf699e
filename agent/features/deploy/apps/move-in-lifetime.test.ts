import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { lockMove, watchCaller } from './move-in-lifetime.ts';

test('a second move of an app waits until the first has ended, and that of another app does not', async () => {
  const context = { output: { note: vi.fn() }, signal: new AbortController().signal };
  const name = `shop-${process.pid}`;
  const first = await lockMove(name, context);
  using _other = await lockMove(`wiki-${process.pid}`, context);
  expect(context.output.note).not.toHaveBeenCalled();
  const second = lockMove(name, context);
  expect(await Promise.race([second, sleep(200, 'waits')])).toBe('waits');
  expect(context.output.note).toHaveBeenCalledWith(expect.stringContaining('Another command is moving'));
  first[Symbol.dispose]();
  (await second)[Symbol.dispose]();
});

test.each([
  ['output-closed', false],
  ['interrupted', true],
])('whether the reason %s also ends the last deployment of a move', (reason, ends) => {
  const ending = new AbortController();
  using caller = watchCaller({ signal: ending.signal }, false);
  ending.abort(reason);
  expect([caller.lostOrInterrupted.aborted, caller.interrupted.aborted]).toEqual([true, ends]);
});

test('a remote move writes a heartbeat, and notices that its shell was killed', async () => {
  const program = `
    import { watchCaller } from ${JSON.stringify(new URL('move-in-lifetime.ts', import.meta.url).href)};
    const output = { raw: (line) => process.stdout.write(line) };
    const context = { output, env: { ROBONET_MOVE_REPORTS: '1' }, signal: new AbortController().signal };
    const caller = watchCaller(context, true);
    setTimeout(process.exit, 4000).unref();
    caller.lostOrInterrupted.onabort = () => console.error('lost');`;
  const shell = spawn('sh', ['-c', '"$@"; exit $?', 'sh', process.execPath, '--input-type=module', '-e', program]);
  const printed = text(shell.stderr);
  expect(String(await once(shell.stdout, 'data'))).toBe('\u001E{}\n');
  shell.kill('SIGKILL');
  expect(await printed).toContain('lost');
});
