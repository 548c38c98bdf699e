/** The policy judges callers. A feature only says what a call touches (docs/internals/authority.md#the-policy). */
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { isTest, readTree, typescriptOf } from '#scripts/tidy/source-tree.ts';

const sources = [...typescriptOf(readTree(resolve(import.meta.dirname, '..')))].filter(
  ([path]) => path.startsWith('agent/features/') && !isTest(path) && !path.endsWith('/rights.ts'),
);

/** The files in which the pattern occurs more often than `known` says. Its paths are below the feature's group. */
function exceeding(pattern, known) {
  return sources
    .map(([path, text]) => [path.split('/').slice(3).join('/'), text.match(pattern)?.length ?? 0])
    .filter(([path, count]) => count > (known[path] ?? 0));
}

test('no further handler refuses a caller by itself; declare `touches` instead', () => {
  // The manual says what each of these judges.
  const known = {
    'alerts/authorship.ts': 1,
    'backups/operations/backup-steps.ts': 1,
    'backups/operations/scheduler.ts': 1,
    'backups/records/registry.ts': 1,
    'backups/service.ts': 1,
    'backups/state/exporter.ts': 1,
    'sentinel/undo.ts': 1,
    'services/backups/host-paths.ts': 1,
    'ui/device-session.ts': 1,
    'voters/public/rejoin.ts': 1,
    'voters/rejoining.ts': 1,
    'workflows/authorizations.ts': 2,
  };
  expect(exceeding(/new Fault\(\s*ERROR_CODE\.operatorNotPermitted/g, known)).toEqual([]);
});

test('no further handler asks whether its caller is an admin', () => {
  // Each of these adapts its result to the caller, for example by requesting an approval.
  const known = {
    'apply/service.ts': 1,
    'backups/service.ts': 2,
    'images/service.ts': 1,
    'sentinel/undoable-records.ts': 1,
    'services/cluster/permissions.ts': 2,
    'services/deployment/container-definition.ts': 1,
    'services/deployment/registry.ts': 1,
    'status/service.ts': 1,
    'ui/migrations.ts': 1,
    'workflows/registry.ts': 1,
  };
  expect(exceeding(/\.(?:actsAsAdmin|isAdmin)\(/g, known)).toEqual([]);
});

test('no further handler asks whether an app is closed to its caller', () => {
  // One refuses a stop with its released error code. The others request an approval, or leave something out.
  const known = {
    'services/cluster/permissions.ts': 2,
    'services/deployment/folders.ts': 1,
    'services/deployment/registry.ts': 4,
  };
  expect(exceeding(/\bisClosedTo\(/g, known)).toEqual([]);
});

test('a handler passes to the policy only what it cannot know before it works', () => {
  const known = {
    'images/library.ts': 1,
    'objects/service.ts': 2,
    'services/cluster/value-access.ts': 2,
    'services/deployment/compose.ts': 1,
    'services/deployment/kept-values.ts': 1,
    'services/deployment/published-name.ts': 1,
    'services/deployment/registry.ts': 2,
    'services/deployment/rename.ts': 1,
    'services/deployment/targets.ts': 1,
    'services/records/stored-source.ts': 1,
    'services/replicas/log-masks.ts': 1,
    'services/scheduling/spread.ts': 2,
    'volumes/undo.ts': 2,
    'workflows/attempts.ts': 1,
    'workflows/registry.ts': 3,
  };
  expect(exceeding(/\bpolicy\.(?:check|allows)\(/g, known)).toEqual([]);
});
