/** The nodes on which a global service is pinned or stopped, in a backup. */
import type { Restore, RestoreStep } from '#agent/platform/contract/backup.ts';
import type { Members } from '#agent/platform/peers/members.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { versionOf } from '../public/versions.ts';
import type { Placement } from '../records/records.ts';
import type { SavedService } from '../records/saved-service.ts';

type Override = NonNullable<SavedService['overrides']>[number];

export function overridesOf(
  members: Members,
  spec: ServiceSpec,
  { pinned = {}, stoppedOn = [] }: Placement,
): Override[] {
  return members.list().flatMap(({ aid, name: node }): Override[] => {
    const isStopped = stoppedOn.includes(aid);
    if (pinned[aid] === undefined) return isStopped ? [{ node, isStopped }] : [];
    return [{ node, isStopped, pin: pinned[aid] === versionOf(spec) ? 'current' : 'earlier' }];
  });
}

/**
 * Returns the restore step that pins or stops a global service on its nodes again. Apply the step once the service
 * runs, because a node is pinned to the version that it has then.
 */
export function planOverrides(name: string, overrides: readonly Override[], { api, report }: Restore): RestoreStep {
  return {
    notes: overrides.flatMap(({ node, isStopped, pin }) => [
      ...(pin === 'current' ? [`pinned on ${node}`] : []),
      ...(pin === 'earlier'
        ? [`pinned on ${node}, but to this version: the backup lacks the EARLIER one that it ran`]
        : []),
      ...(isStopped ? [`stopped on ${node} after its first start`] : []),
    ]),
    apply: async () => {
      const [service] = await api.call('services.list', { name });
      for (const { node, isStopped, pin } of overrides) {
        const isPlaced = service?.replicas.some((replica) => replica.node === node) === true;
        if (isPlaced) await api.call('services.set-on-node', { name, node, isStopped, isPinned: pin !== undefined });
        else report(`${name} does not run on ${node}, so it was not ${isStopped ? 'stopped' : 'pinned'} there`);
      }
    },
  };
}
