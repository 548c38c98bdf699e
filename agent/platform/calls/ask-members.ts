/** Queries several nodes in parallel. A node that does not respond still gets a row in the result. */
import { messageOf } from '#core/node/command-line/report.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { isUnsupportedByPeer } from './older-agents.ts';

export interface MemberAnswer<Value> {
  readonly node: string;
  readonly aid: string;
  readonly value: Value | null;
  /** Why there is no value, as a clause that follows the node's name. */
  readonly error: string | null;
}

export function askMembers<Value>(
  members: readonly NodeView[],
  ask: (aid: string) => Promise<Value>,
): Promise<MemberAnswer<Value>[]> {
  const answerOf = async ({ name: node, aid, self, liveness }: NodeView): Promise<MemberAnswer<Value>> => {
    if (!self && liveness === 'down') return { node, aid, value: null, error: 'is offline' };
    try {
      return { node, aid, value: await ask(aid), error: null };
    } catch (cause) {
      const error = isUnsupportedByPeer(cause) ? 'needs a newer roboNet' : `did not answer: ${messageOf(cause)}`;
      return { node, aid, value: null, error };
    }
  };
  return Promise.all(members.map(answerOf));
}
