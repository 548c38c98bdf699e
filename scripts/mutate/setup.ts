/** Runs before each test file in the sandbox: removes the trial's guard, selects its tests, and notes which guards each test fires. */
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { afterEach, beforeAll, beforeEach, expect, type RunnerTask, vi } from 'vitest';
import { isRealFailure, type Trial, TRIALS_FILE } from './protocol.ts';

declare module 'vitest' {
  interface TaskMeta {
    fired?: string[];
  }
}

const trials = JSON.parse(readFileSync(TRIALS_FILE, 'utf8')) as Record<string, Trial>;
const trial = trials[relative('.', expect.getState().testPath ?? '')];
const firedOutsideTests: string[] = [];
let fired = firedOutsideTests;
let isNoticed = false;

vi.resetConfig();
if (trial?.timeoutMs !== undefined) vi.setConfig({ testTimeout: trial.timeoutMs, hookTimeout: trial.timeoutMs });

Object.assign(globalThis, {
  robonetGuard(id: string): boolean {
    if (!fired.includes(id)) fired.push(id);
    return id === trial?.removed;
  },
});

/** Skips the other tests, and the hooks of suites that have none of `names`. Returns whether `task` still runs. */
function select(task: RunnerTask, names: readonly string[]): boolean {
  const runs =
    task.type === 'test'
      ? names.includes(task.fullTestName)
      : task.tasks.filter((child) => select(child, names)).length > 0;
  if (!runs) task.mode = 'skip';
  return runs;
}

// oxlint-disable-next-line no-empty-pattern -- vitest reads the fixtures that a hook needs from this pattern
beforeAll(({}, file) => {
  file.meta.fired = firedOutsideTests;
  if (trial?.tests !== undefined) for (const task of file.tasks) select(task, trial.tests);
});

beforeEach(({ task, skip }) => {
  if (isNoticed) skip();
  fired = [];
  task.meta.fired = fired;
});

afterEach(({ task }) => {
  fired = firedOutsideTests;
  const errors = (task.result?.errors ?? []).map(({ name, message }) => `${name}: ${message}`);
  if (trial?.removed !== undefined && isRealFailure(errors)) isNoticed = true;
});
