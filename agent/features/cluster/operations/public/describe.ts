import type { OperationView } from '#agent/platform/operations/view.ts';

export const stateText = ({ state, isStuck }: OperationView): string => (isStuck ? 'stuck' : state);

/** Returns what an operation is doing now, what it has left out, or why it has stopped. */
export const detailText = ({ state, activity, error }: OperationView): string =>
  state === 'running' || state === 'done' ? activity : (error?.message ?? '');
