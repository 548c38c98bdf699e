/** The difference that a change makes to who votes, and to the quorum. Pure. */
import { listOf } from '#agent/platform/contract/answers.ts';
import type { Consequence } from '#agent/platform/health/consequence.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { isOnlineIn, onceBack, type Outlook } from '#agent/platform/inventory/outlook.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

const namesOf = (nodes: readonly NodeView[]): string => listOf(nodes.map(({ name }) => name));

export function voteConsequences(members: readonly NodeView[], outlook: Outlook): readonly Consequence[] {
  if (members.length === 1) return [];
  const { recovery } = outlook;
  const immediate = differenceOf(members, outlook);
  if (recovery === undefined) return immediate;
  const later = { ...outlook, ...recovery.after };
  // The mesh postpones a change of voters that needs the vote of an offline node.
  const isPostponed = members.some(({ aid }) => outlook.members.get(aid)?.voter !== later.members.get(aid)?.voter);
  const postponed = (isPostponed ? differenceOf(members, later) : []).map((each) => ({
    ...each,
    text: onceBack(recovery) + each.text,
  }));
  return [...immediate, ...postponed];
}

function differenceOf(members: readonly NodeView[], outlook: Outlook): readonly Consequence[] {
  const before = members.filter(({ voter }) => voter);
  const after = outlook.members.list().filter(({ voter }) => voter);
  const votesAfter = ({ aid }: NodeView): boolean => after.some((each) => each.aid === aid);
  const lost = before.filter((node) => !votesAfter(node));
  const isChosen = ({ aid }: NodeView): boolean =>
    !before.some((each) => each.aid === aid) && outlook.edits.get(aid)?.voter !== true;
  const off = outlook.outages
    .filter(({ node, change }) => change !== 'readdress' && votesAfter(node))
    .map(({ node }) => node);
  return [...quorumRisks(lost, off, after, outlook), ...successors(after.filter(isChosen), lost)];
}

function successors(chosen: readonly NodeView[], lost: readonly NodeView[]): readonly Consequence[] {
  if (chosen.length + lost.length === 0) return [];
  if (chosen.length === 0)
    return [
      {
        kind: 'vote',
        name: namesOf(lost),
        impact: 'degrades',
        text: `no other node takes over the vote of ${namesOf(lost)}`,
      },
    ];
  const name = namesOf(chosen);
  if (lost.length > 0)
    return [{ kind: 'voter', name, impact: 'moves', text: `the vote of ${namesOf(lost)} goes to ${name}` }];
  return [{ kind: 'voter', name, impact: 'starts', text: `the mesh gives ${name} a vote` }];
}

/** `lost` are the voters that lose their vote, and `off` those that keep it while they are off. */
function quorumRisks(
  lost: readonly NodeView[],
  off: readonly NodeView[],
  voters: readonly NodeView[],
  outlook: Outlook,
): readonly Consequence[] {
  if (lost.length + off.length === 0) return [];
  const vote = { kind: 'vote', name: namesOf([...lost, ...off]) };
  const when =
    off.length > 0
      ? `while ${namesOf(off)} ${off.length > 1 ? 'are' : 'is'} off`
      : `without the vote of ${namesOf(lost)}`;
  const online = voters.filter(({ aid }) => isOnlineIn(outlook, aid));
  const margin = online.length - outlook.quorum;
  if (margin < 0) {
    const text = `${when}, too few voters are online: nothing can be changed, and no app can move`;
    const hasOfflineVoter = online.length + off.length < voters.length;
    const prevention = off.length > 1 ? undefined : 'Three voters avoid this: see `robonet voters`.';
    const next = hasOfflineVoter ? 'Bring the other voters online first.' : prevention;
    return [{ ...vote, impact: 'stops', text, next, facts: [fact('quorum')] }];
  }
  if (margin === 0)
    return [{ ...vote, impact: 'degrades', text: `${when}, the failure of one more voter stops all changes` }];
  return [];
}
