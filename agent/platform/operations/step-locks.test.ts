import { expect, test } from 'vitest';
import { StepLocks } from './step-locks.ts';

/** One key of a store. */
function locksWith(running) {
  let entry;
  const write = (revision, value) => {
    const succeeded = revision === (entry?.revision ?? 0);
    if (succeeded) entry = value && { value, revision: revision + 1 };
    return Promise.resolve({ succeeded });
  };
  const holders = {
    local: { get: () => entry },
    get: () => Promise.resolve(entry),
    put: (_key, value, { ifRevision = entry?.revision ?? 0 } = {}) => write(ifRevision, value),
    transact: ({ checks }) => write(checks[0].equals, undefined),
  };
  return new StepLocks({ at: () => holders }, (id) => running.has(id));
}

test('of two operations that ask at one moment, only one gets the lock', async () => {
  const locks = locksWith(new Set(['a', 'b']));
  expect(await Promise.all([locks.acquire('voters', 'a'), locks.acquire('voters', 'b')])).toEqual(['a', 'a']);
});

test('only its holder releases a lock', async () => {
  const locks = locksWith(new Set(['a', 'b']));
  await locks.acquire('voters', 'a');
  await locks.release('voters', 'b');
  expect(await locks.acquire('voters', 'b')).toBe('a');
  await locks.release('voters', 'a');
  expect(await locks.acquire('voters', 'b')).toBe('b');
});

test('a lock ends with its operation', async () => {
  const running = new Set(['a', 'b']);
  const locks = locksWith(running);
  await locks.acquire('voters', 'a');
  running.delete('a');
  expect(await locks.acquire('voters', 'b')).toBe('b');
});
