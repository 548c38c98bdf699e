import type { OperationView } from '#agent/platform/operations/view.ts';

export const stateText = ({ state, isStuck }: OperationView): string => (isStuck ? 'stuck' : state);

/** Returns what an operation is doing now, what it has left out, or why it has stopped. */
export function detailText({ state, activity, error, awaitedRequest }: OperationView): string {
  if (awaitedRequest !== null) return `${activity}: waiting for the request ${awaitedRequest.slice(0, 8)}`;
  return state === 'running' || state === 'done' ? activity : (error?.message ?? '');
}
