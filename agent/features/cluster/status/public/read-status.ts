/** For clients that show the health of the mesh. */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { StatusAnswer } from './status-answer.ts';

/** The status after asking every member for its problems. */
export function readCheckedStatus(api: ApiCaller, signal?: AbortSignal): Promise<StatusAnswer> {
  return api.call('status.checked', {}, signal && { signal });
}
