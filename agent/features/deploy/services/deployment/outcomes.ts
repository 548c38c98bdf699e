/**
 * Records the phase of committed deployments and undoes failed ones, for the scheduler. Uses only replicated state, so it survives the loss of
 * any node.
 */
import { versionOf, isGlobal } from '../public/versions.ts';
import type { Entry } from '#mesh/store/types.ts';
import type { Parts } from '../cluster/parts.ts';
import { type Assignment, type Definition, type Deployments, KEYS, statusOf } from '../records/records.ts';
import type { Registry } from './registry.ts';
import { listServices } from '../status/views.ts';
import { hasVolumes } from '../data/volume-link.ts';
import { describeFailures } from '../cluster/global-services.ts';
import { matches, type Reports } from '../cluster/nodes.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { PRIVATE_VALUES } from '../public/containers.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { ServiceView } from '../public/schemas.ts';
import { isFinal, replacesStatus, type RolloutStatus } from '../records/rollout-status.ts';
import { type Deployment, isInEffect, judgeRollout } from './judge-rollout.ts';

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

/**
 * Undoes a service's last deployment if it has failed, and otherwise records its phase and the reason. `entry` must have
 * been read before `reports` were fetched, so that no earlier report decides the phase. Returns true if the rollout is
 * under way, and so must be looked at again even if no record changes.
 */
export async function recordOutcome(
  parts: Parts,
  registry: Registry,
  entry: Entry<Deployments> | undefined,
  reports: Reports,
): Promise<boolean> {
  const { records } = parts;
  const last = entry?.value.last;
  if (entry === undefined || last === undefined) return false;
  const { key: name, revision } = entry;
  if (records.deployments.local.get(name)?.revision !== revision) return true;
  const { failed, failure, rejection } = records.placementOf(name);
  const fallback = failed.includes(last.version) ? fallbackOf(parts, name) : undefined;
  if (fallback !== undefined) {
    const exception =
      last.isUnattended === true
        ? 'the earlier version keeps exiting on it'
        : `you run \`robonet app rollback ${name} --with-data\``;
    const ofData = `; its data stays as it is, unless ${exception}`;
    const cause = failure?.version === last.version ? ` (${failure.reason})` : '';
    const lateReason = `it kept failing${cause}${hasVolumes(fallback.spec) ? ofData : ''}`;
    const reason = rejection?.version === last.version ? rejection.reason : lateReason;
    const undoing = { ...last, status: { phase: 'undoing' } } as const;
    await registry.undo(fallback, undoing, describeFailures(parts, name, last.version) || reason);
    return true;
  }
  if (last.isComplete) return false;
  const [view] = await listServices(parts, name, reports);
  if (view === undefined || !isInEffect(last, view)) return false;
  const status = assessRollout(parts, last, view);
  if (replacesStatus(status, statusOf(last))) {
    const value = { ...entry.value, last: { ...last, status, isComplete: isFinal(status) } };
    await records.deployments.transact({
      checks: [{ kind: 'revision', key: name, equals: revision }],
      writes: [{ kind: 'put', key: name, value }],
    });
  }
  return !isFinal(status) && status.reason === undefined;
}

/** Returns the present status of a deployment that is in effect. */
export function assessRollout(parts: Parts, deployment: Deployment, view: ServiceView): RolloutStatus {
  const status = judgeRollout(deployment, view, fallbackOf(parts, view.name) !== undefined);
  return status.reason === 'unplaced' && isSharing(parts, view.name, deployment.at) ? { phase: status.phase } : status;
}

/**
 * Whether a remote device may still be waiting for a global app's private values. They are sent only after the commit,
 * which takes a while on a slow link.
 */
function isSharing({ platform, records }: Parts, name: string, committedAt = 0): boolean {
  const spec = records.definitions.local.get(name)?.value.spec;
  if (spec?.mode !== 'global' || spec.secrets[PRIVATE_VALUES] === undefined) return false;
  if (platform.clock.wall() - committedAt > LIMITS.remoteSharingMsMax) return false;
  const { replicas, stoppedOn = [] } = records.placementOf(name);
  const settled = new Set([...replicas.map(({ node }) => node), ...stoppedOn]);
  return platform.members.online().some((node) => isRemote(node) && matches(node, spec) && !settled.has(node.aid));
}
