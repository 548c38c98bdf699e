/** What happens to a release's rollout when a node is taken out. */
import { isOnline, quorumSurvives } from '#agent/features/cluster/members/public/rollout/rule.ts';
import type { Consequence, NodeChange } from '#agent/platform/health/consequence.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { describeUpdate } from '#agent/features/cluster/holds/public/interruptions.ts';
import { hasFailed, isActive, isKnownOutdated } from './participants.ts';
import type { Situation } from './report.ts';

export function consequencesOf(
  { records, members }: Situation,
  node: NodeView,
  change: NodeChange,
): readonly Consequence[] {
  const { rollout, turns } = records;
  const staysOnline = change === 'drain' || change === 'readdress';
  if (rollout === undefined || staysOnline || turns.some(hasFailed)) return [];
  const { version } = rollout;
  const subject = { kind: 'rollout', name: version };
  const isInStep = turns.some((turn) => turn.node === node.aid && isActive(turn));
  if (isInStep) {
    const text = `${node.name} is installing roboNet ${version}, and the nodes after it may wait for a few minutes`;
    return [{ ...subject, impact: 'degrades', text }];
  }
  const without = members.map((each) =>
    each.aid === node.aid ? { ...each, self: false, liveness: 'down' as const } : each,
  );
  const waits = (each: NodeView): boolean =>
    isOnline(each) && isKnownOutdated(each, version) && !quorumSurvives(each, without);
  if (change !== 'stop' || !node.voter || !without.some(waits)) return [];
  return [{ ...subject, impact: 'stops', text: `${describeUpdate(version)} waits until ${node.name} returns` }];
}
