/** Runs with each unit test file that shares its process, and leaves that ready for the next one. */
import { flushCompileCache } from 'node:module';
import { afterAll, vi } from 'vitest';
import { IS_FULL_RUN } from './effort.ts';
import { forgetChildren } from './idleness.ts';
import { useRealTime } from './virtual-time.ts';

if (!IS_FULL_RUN) await import('./shortcuts.ts');

afterAll(() => {
  vi.useRealTimers();
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
  useRealTime();
  forgetChildren();
  // The other processes can then use what this one has compiled.
  flushCompileCache();
});
