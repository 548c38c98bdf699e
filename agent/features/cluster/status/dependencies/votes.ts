/** What the quorum loses with a voter. Pure. */
import { namesOf } from '#agent/features/cluster/status/public/verdict.ts';
import { type Consequence, isPermanent, type NodeChange } from '#agent/platform/health/consequence.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

const majorityOf = (voters: number): number => Math.floor(voters / 2) + 1;
const isOnline = ({ self, liveness }: NodeView): boolean => self || liveness === 'up';

export function voteConsequences(
  members: readonly NodeView[],
  node: NodeView,
  change: NodeChange,
  alsoOff: readonly string[] = [],
): readonly Consequence[] {
  if (!node.voter || change === 'readdress' || members.length === 1) return [];
  const others = members.filter(({ voter, aid }) => voter && aid !== node.aid);
  const online = others.filter(isOnline);
  const reachable = online.filter(({ aid }) => !alsoOff.includes(aid)).length;
  const hasSuccessor = members.some((member) => member.aid !== node.aid && isOnline(member) && !isRemote(member));
  const endsVote = isPermanent(change) || (change === 'drain' && hasSuccessor);
  // A vote that has ended no longer counts towards the majority.
  const margin = reachable - majorityOf(others.length + (endsVote ? 0 : 1));
  // Voters that go off together give the same answer, so that a plan shows it once.
  const leaving = members.filter(({ voter, aid }) => voter && (aid === node.aid || alsoOff.includes(aid)));
  const names = namesOf(leaving.map(({ name }) => name));
  const vote = { kind: 'vote', name: names };
  if (endsVote && others.length === 0) {
    const text = `${node.name} is the only voter, so another node must take over its vote`;
    return [{ ...vote, impact: 'moves', text }];
  }
  const when = endsVote
    ? `without the vote of ${node.name}`
    : `while ${names} ${leaving.length > 1 ? 'are' : 'is'} off`;
  if (margin < 0) {
    const text = `${when}, too few voters are online: nothing can be changed, and no app can move`;
    const hasOfflineVoter = online.length < others.length;
    const prevention = leaving.length > 1 ? undefined : 'Three voters avoid this: see `robonet voters`.';
    const next = hasOfflineVoter ? 'Bring the other voters online first.' : prevention;
    return [{ ...vote, impact: 'stops', text, next, facts: [fact('quorum')] }];
  }
  if (margin > 0) return [];
  return [{ ...vote, impact: 'degrades', text: `${when}, the failure of one more voter stops all changes` }];
}
