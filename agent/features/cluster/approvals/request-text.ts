/** What an approver reads about a permit. */
import { permit, PERMIT_KEYS, PERMIT_LIMITS } from '#agent/platform/permits/permit.ts';
import { access, detail, onPut, type WriteRule } from '#agent/platform/contract/request-text.ts';
import { formatDuration } from '#core/terminal/duration.ts';

export const rules: readonly WriteRule[] = [
  {
    ...onPut(PERMIT_KEYS, permit, (_id, { node, rights }, context) => {
      // An upload first reads its target, so the first right alone would hide that it also writes.
      const actions = new Set(rights.map(({ action }) => action));
      const headline = actions.size > 1 && { purpose: [...actions].join(', and to ') };
      return [
        ...rights.map(({ action, detail: narrowed }) => ({
          ...(narrowed === undefined ? access(action) : { ...access(`${action}: ${narrowed}`), publicText: action }),
          ...headline,
        })),
        detail(`for one command on ${context.nameOf(node)}, for at most ${formatDuration(PERMIT_LIMITS.validityMs)}`),
      ];
    }),
    ttlMs: PERMIT_LIMITS.validityMs,
  },
];
