/** For clients that show the health of the mesh. */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { StatusAnswer } from './status-answer.ts';
import { isUnsupportedByPeer } from '#agent/platform/calls/older-agents.ts';

/** The status after asking every member for its problems. */
export async function readCheckedStatus(api: ApiCaller, signal?: AbortSignal): Promise<StatusAnswer> {
  const options = signal === undefined ? {} : { signal };
  try {
    return await api.call('status.checked', {}, options);
  } catch (error) {
    if (!isUnsupportedByPeer(error)) throw error;
    // An older agent knows only its own problems.
    const status = await api.call('status', {}, options);
    const problems = status.problems.map((problem) => ({ ...problem, node: null, nodes: [] }));
    return {
      ...status,
      problems,
      unchecked: status.nodes.flatMap(({ self, name }) =>
        self ? [] : [{ node: name, reason: 'older-version' as const }],
      ),
    };
  }
}
