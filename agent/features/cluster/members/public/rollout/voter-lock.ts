/** One rollout at a time may have a voter in a step. The rule counts online voters, and cannot see that another rollout is about to restart one. */
import type { StepContext } from '#agent/platform/feature.ts';
import { isInStep, listOf, type Move, type Participant } from './rule.ts';

const VOTER_LOCK = 'voters';

/** Takes or releases the lock. Returns the move, or a wait if it would begin a voter while another rollout has the lock. */
export async function withVoterLock(
  { platform, id }: Pick<StepContext, 'id' | 'platform'>,
  participants: readonly Participant[],
  move: Move,
): Promise<Move> {
  const operations = await platform.use('operations');
  const beginning = move.kind === 'begin' ? move.ready.filter(({ node }) => node.voter) : [];
  const hasVoterInStep = participants.some((each) => each.node.voter && isInStep(each));
  if (beginning.length === 0 && !hasVoterInStep) {
    await operations.stepLocks.release(VOTER_LOCK, id);
    return move;
  }
  const holder = await operations.stepLocks.acquire(VOTER_LOCK, id);
  if (holder === id || beginning.length === 0) return move;
  const title = operations.list().find((each) => each.id === holder)?.title ?? holder;
  return {
    kind: 'wait',
    text: `another rollout (${title}) to finish with a voter, before ${listOf(beginning)} can begin`,
  };
}
