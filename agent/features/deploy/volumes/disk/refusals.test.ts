import { PassThrough, Readable } from 'node:stream';
import { expect, test, vi } from 'vitest';
import { runAsRoot } from '#agent/platform/workloads/root-script.ts';
import { startRootUnit } from '#agent/platform/workloads/root-unit.ts';
import { linuxCopies } from './linux-copies.ts';
import { PoolHelpers } from './pool-helpers.ts';

// The real scripts would change the machine's pool.
vi.mock('#agent/platform/workloads/root-script.ts', () => ({ runAsRoot: vi.fn(), streamAsRoot: vi.fn() }));
vi.mock('#agent/platform/workloads/root-unit.ts', () => ({ startRootUnit: vi.fn() }));

const COPY = '/pool/db.1';

/** Takes a snapshot whose script prints `output`. */
function snapshotWith(output) {
  vi.mocked(runAsRoot).mockResolvedValue(output);
  const forgetWrites = vi.fn();
  const copies = linuxCopies({ noteWrites: async () => forgetWrites, timed: (call) => call });
  const outcome = copies.snapshot(COPY, { live: 'live-1', volumes: ['data'], id: '1-1-0', surplus: [] });
  return { outcome, forgetWrites };
}

test.each([
  ['taken', 1],
  ['unchanged', 1],
  ['lost', 0],
])('writes count as saved only if a snapshot has them: %s', async (report, saves) => {
  const { outcome, forgetWrites } = snapshotWith(`${COPY} ${report}\0`);
  expect(await outcome).toBe(report);
  expect(forgetWrites).toHaveBeenCalledTimes(saves);
});

test.each([
  ['fails', `${COPY} no snapshot was taken: ERROR\nNo space left\0`, 'no snapshot was taken: ERROR; No space left'],
  ['reports only on another copy', `${COPY}2 taken\0`, 'the snapshot was interrupted'],
])('writes stay unsaved if the snapshot script %s', async (_, output, message) => {
  const { outcome, forgetWrites } = snapshotWith(output);
  await expect(outcome).rejects.toThrow(message);
  expect(forgetWrites).not.toHaveBeenCalled();
});

/** Sends a stream to a receiver process that prints `lines`, and then ends with `failure`. */
function receiveWith(lines, failure) {
  const child = { stdin: new PassThrough(), stdout: Readable.from(lines) };
  vi.mocked(startRootUnit).mockResolvedValue({ child, ended: Promise.resolve(failure) });
  return new PoolHelpers().receive(COPY, [Buffer.from('changes')]);
}

test('a stream counts as received only if the receiver process confirms it', async () => {
  await expect(receiveWith(['\n'])).resolves.toBeUndefined();
  await expect(receiveWith([], new Error('No space left'))).rejects.toThrow('No space left');
  await expect(receiveWith([])).rejects.toThrow('a script was interrupted');
});
