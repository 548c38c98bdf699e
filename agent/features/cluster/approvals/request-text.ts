/** What an approver reads about a permit. */
import { permit, PERMIT_KEYS, PERMIT_LIMITS } from '#agent/platform/permits/permit.ts';
import { access, detail, onPut, type WriteRule } from '#agent/platform/contract/request-text.ts';
import { formatDuration } from '#core/terminal/duration.ts';

export const rules: readonly WriteRule[] = [
  {
    ...onPut(PERMIT_KEYS, permit, (_id, { node, rights }, context) => [
      ...rights.map(({ action, detail: narrowed }) =>
        narrowed === undefined ? access(action) : { ...access(`${action}: ${narrowed}`), publicText: action },
      ),
      detail(`for one command on ${context.nameOf(node)}, for at most ${formatDuration(PERMIT_LIMITS.validityMs)}`),
    ]),
    ttlMs: PERMIT_LIMITS.validityMs,
  },
];
