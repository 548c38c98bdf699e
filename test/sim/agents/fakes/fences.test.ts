import assert from 'node:assert/strict';
import { test } from 'vitest';
import { fenceCases } from '#test/conformance/fences.ts';
import { FakeFences } from './fences.ts';
import { faultlessHost } from './host.ts';

const running = new Set();
const fences = new FakeFences(faultlessHost(), {
  isRunning: (service) => running.has(service),
  kill: (service) => running.delete(service),
});
const subject = {
  fences,
  async run(service) {
    assert(fences.isActiveNow(service));
    running.add(service);
  },
  async stateOf(service) {
    if (!running.has(service)) return 'gone';
    return fences.isFrozen(service) ? 'frozen' : 'running';
  },
};

test.concurrent.each(Object.entries(fenceCases))('%s', (_, check) => check(subject));
