/** Keeps the clocks of a mesh without internet together (docs/internals/network-and-time.md#time). */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';
import { SYSTEM_TIME } from './port.ts';

/** The delay before the first check, which gives a time server the chance to respond first. */
const FIRST_CHECK_MS = 15_000;
const CHECK_MS = 3_600_000;

export const time: Feature = {
  name: 'time',
  requires: ['approvals', 'changes', 'operations'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  documents: () => import('./documents.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  panels: () => import('./panels.ts'),
  operationKinds: () => import('./operations.ts'),
  service: () => import('./service.ts'),
  background: ({ loop, machine, clock }, wake) => {
    const system = machine.use(SYSTEM_TIME);
    if (system.control() !== 'follows') return undefined;
    const checks = loop('looking for a time server', { every: CHECK_MS }, async () => {
      if (!(await system.hasServer())) wake();
    });
    const timer = clock.after(FIRST_CHECK_MS, checks.wake);
    return () => clearTimeout(timer);
  },
  backup: 'it stores nothing',
};
