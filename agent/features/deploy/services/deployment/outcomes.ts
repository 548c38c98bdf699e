/**
 * Completes or undoes committed deployments, for the scheduler. Uses only replicated state, so it survives the loss of
 * any node.
 */
import { versionOf, isGlobal } from '../public/versions.ts';
import type { Entry } from '#mesh/store/types.ts';
import type { Parts } from '../cluster/parts.ts';
import { type Assignment, type Definition, KEYS } from '../records/records.ts';
import type { Registry } from './registry.ts';
import { listServices } from '../status/views.ts';
import { hasVolumes } from '../data/volume-link.ts';
import { isRolledOut } from '../public/state-words.ts';
import { describeFailures } from '../cluster/global-services.ts';
import type { Reports } from '../cluster/nodes.ts';

/** The version that an app returns to if its last deployment fails. */
export function fallbackOf({ records, permissions }: Parts, name: string): Assignment | undefined {
  const definition = records.definitions.local.get(name)?.value;
  const { last } = records.deploymentsOf(name);
  if (definition?.spec.containers === undefined || last?.version !== versionOf(definition.spec)) return undefined;
  const { proven, versions, authors, failed, replicas } = records.placementOf(name);
  // The nodes of earlier stages keep the new version until the owner decides, because the earlier version may be unable
  // to read its data.
  const mayPause = isGlobal(definition.spec) && definition.spec.updateFailureAction !== 'rollback';
  const hasPassed = replicas.some(({ version, isMonitored }) => version === last.version && isMonitored !== true);
  if (mayPause && hasPassed && failed.includes(last.version)) return undefined;
  const [version = ''] = proven;
  const spec = versions[version];
  if (spec === undefined || version === last.version) return undefined;
  const fallback = { name, version, spec, author: authors[version] };
  const mayRun = [fallback, definition].every((each) => permissions.refusal(name, each.spec, each.author, 1) === null);
  return mayRun ? fallback : undefined;
}

export async function endFallback(
  { platform, permissions }: Parts,
  { key, value, revision }: Entry<Definition>,
): Promise<void> {
  const writes = permissions.withdrawFallback(key, value.spec);
  const checks = [{ kind: 'revision', key: KEYS.definitions + key, equals: revision }] as const;
  if (writes.length > 0) await platform.store.transact({ checks, writes });
}

export async function recordOutcome(parts: Parts, registry: Registry, name: string, reports: Reports): Promise<void> {
  const { records } = parts;
  const entry = records.deployments.local.get(name);
  const last = entry?.value.last;
  if (entry === undefined || last === undefined) return;
  const { failed, failure, rejection } = records.placementOf(name);
  const fallback = failed.includes(last.version) ? fallbackOf(parts, name) : undefined;
  if (fallback !== undefined) {
    const ofData = `; its data stays as it is, unless you run \`robonet app rollback ${name} --with-data\``;
    const cause = failure?.version === last.version ? ` (${failure.reason})` : '';
    const lateReason = `it kept failing${cause}${hasVolumes(fallback.spec) ? ofData : ''}`;
    const reason = rejection?.version === last.version ? rejection.reason : lateReason;
    return registry.undo(fallback, last, describeFailures(parts, name, last.version) || reason);
  }
  if (last.isComplete) return;
  const [view] = await listServices(parts, name, reports);
  if (view === undefined || !isRolledOut(view)) return;
  await records.deployments.transact({
    checks: [{ kind: 'revision', key: name, equals: entry.revision }],
    writes: [{ kind: 'put', key: name, value: { ...entry.value, last: { ...last, isComplete: true } } }],
  });
}
