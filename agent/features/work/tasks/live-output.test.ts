import { setImmediate } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { LiveOutput } from './live-output.ts';
import { TASK_LIMITS } from './public/limits.ts';

function withFullBuffer() {
  const producer = { pause: vi.fn(), resume: vi.fn(), overflow: vi.fn() };
  const output = new LiveOutput(producer);
  onTestFinished(() => output.discard());
  output.write(1, Buffer.alloc(TASK_LIMITS.liveBufferBytes));
  return { producer, output, reader: output.read(new AbortController().signal) };
}

test('a command waits for a slow reader', async () => {
  const { producer, reader } = withFullBuffer();
  expect(producer.pause).toHaveBeenCalled();
  expect(producer.resume).not.toHaveBeenCalled();
  await reader.next();
  expect(producer.resume).toHaveBeenCalled();
});

test('the output ends only when all of it has been read', async () => {
  const { producer, output, reader } = withFullBuffer();
  const ended = output.end();
  expect(await Promise.race([ended, setImmediate('waiting')])).toBe('waiting');
  await Array.fromAsync(reader);
  await ended;
  expect(producer.overflow).not.toHaveBeenCalled();
});

test('a reader that leaves early stops the command', async () => {
  const { producer, reader } = withFullBuffer();
  await reader.next();
  await reader.return();
  expect(producer.overflow).toHaveBeenCalled();
});
