/** Decides which unit and simulator test files `npm test` runs. `npm run test:integration` runs all the others. */
import { importsOf } from '#scripts/tidy/imports.ts';
import { isTest } from '#scripts/tidy/source-tree.ts';
import type { Checkout } from './checkout.ts';

/** The sample of the simulators: one file for the mesh, for each of its main protocols, and for whole agents. */
export const SIMULATOR_SAMPLE: readonly string[] = [
  'test/sim/sim.test.ts',
  'test/sim/consensus/sim.test.ts',
  'test/sim/store/store.test.ts',
  'test/sim/agents/sample.test.ts',
];

/** The sample of the tests that start whole agents. None of them needs root or another program. */
const AGENT_SAMPLE: readonly string[] = [
  'agent/features/cluster/changes/changes.test.ts',
  'agent/features/cluster/kv/kv.test.ts',
  'agent/features/security/access/access.test.ts',
  'agent/features/storage/objects/safety.test.ts',
];

/** The files that need root or a program only through the code that they test, which their imports do not show. */
const NEEDS_ROOT_OR_PROGRAM: readonly string[] = [
  'agent/features/deploy/volumes/disk-refusals.test.ts',
  'agent/features/maintenance/backups/storage/refusals.test.ts',
];

/** Test code that imports one of these modules starts an agent, a program or a browser. */
const STARTERS = /^import (?!type )[^;]*from '(?:node:child_process|playwright-core|#agent\/runtime\/runtime\.ts)'/m;
/** A test that runs only under a condition, such as root or an installed program, would be skipped on a bare machine. */
const CONDITIONAL_TEST = /\.(?:runIf|skipIf)\(/;

const isTestCode = (path: string): boolean => isTest(path) || path.endsWith('.fixture.ts');

/** Whether a unit test file needs only Node, as far as the file and the test code that it imports show. */
function needsOnlyNode(checkout: Checkout, file: string): boolean {
  const reached = new Set([file]);
  // The loop also visits the files that it adds.
  for (const path of reached) {
    const code = checkout.codeOf(path);
    if (STARTERS.test(code) || CONDITIONAL_TEST.test(code)) return false;
    for (const { target } of importsOf(path, code)) if (target !== undefined && isTestCode(target)) reached.add(target);
  }
  return !NEEDS_ROOT_OR_PROGRAM.includes(file);
}

export function isQuickUnitTest(checkout: Checkout, file: string): boolean {
  return AGENT_SAMPLE.includes(file) || needsOnlyNode(checkout, file);
}
