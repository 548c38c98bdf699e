/** The test files that `npm run mutate` runs. CI runs all of them, so leaving one out can only lower the figure. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * The sets of tests to try, smallest first. Each later set runs only for the guards that no test has noticed so far.
 */
export const SCOPES = ['light', 'near', 'all'] as const;
export type Scope = (typeof SCOPES)[number];

const UNIT_OR_SIMULATOR = /^(?:(?:core|mesh|agent|test\/sim)\/.*|test\/[^/]+)(?<!\.long)\.test\.ts$/;
const STARTS_AGENTS_OR_PROGRAMS = /kit\/(?:agents|small-world)|test\/sim\/|node:child_process/;
/** A feature, a part of the platform, or a folder of the mesh. */
const COMPONENT = /^(?:agent\/features\/[^/]+|agent\/(?:platform|lib)|agent|mesh)\/[^/]+\//;

/** The tests that belong to a component but lie outside its folder. */
const ALSO_TESTED_BY: Readonly<Record<string, RegExp>> = {
  'agent/features/storage/objects/': /^test\/sim\/objects\//,
  'agent/platform/authority/': /^test\/(?:authority|[\w-]*rights)\./,
  'agent/api/': /^test\/[\w-]*rights\./,
  'mesh/admission/': /^mesh\/(?:ledger|node)\//,
  'mesh/approvals/': /^mesh\/(?:ledger|node)\//,
  'mesh/ledger/': /^mesh\/node\//,
  'mesh/store/': /^test\/sim\/store\//,
};

/**
 * Returns the test files of a scope. `near` has the tests of the components that `sources` belong to. `light` omits
 * those that start agents, simulated nodes or programs.
 */
export function testFilesFor(
  root: string,
  files: readonly string[],
  sources: readonly string[],
  scope: Scope,
): string[] {
  const tests = files.filter((file) => UNIT_OR_SIMULATOR.test(file));
  if (scope === 'all') return tests;
  const components = [...new Set(sources.map((source) => COMPONENT.exec(source)?.[0] ?? source))];
  const near = tests.filter((file) =>
    components.some((component) => file.startsWith(component) || ALSO_TESTED_BY[component]?.test(file) === true),
  );
  if (scope === 'near') return near;
  return near.filter(
    (file) => !file.startsWith('test/sim/') && !STARTS_AGENTS_OR_PROGRAMS.test(readFileSync(join(root, file), 'utf8')),
  );
}
