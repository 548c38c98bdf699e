import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { attachTerminal } from './terminal.ts';

test('sends typed keys although a confirmation prompt has paused standard input', async () => {
  const stdin = new PassThrough().pause();
  const spy = vi.spyOn(process, 'stdin', 'get').mockReturnValue(stdin as never);
  onTestFinished(() => spy.mockRestore());
  let sent;
  await attachTerminal(async function* (_, body) {
    stdin.write('exit\n');
    await nextTurn();
    sent = String((body as PassThrough).read());
    yield { code: 0 };
  });
  expect(sent).toBe(`{"data":"${btoa('exit\n')}"}\n`);
});
