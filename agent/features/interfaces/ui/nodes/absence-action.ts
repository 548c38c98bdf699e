import type { Action } from '#agent/platform/contract/panel.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { DAY, HOUR, type Millis } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

const USUAL_MS = [0, HOUR, DAY, 3 * DAY, 7 * DAY, 30 * DAY, 180 * DAY];

const describe = (forMs: Millis): string => (forMs === 0 ? 'at once' : `after ${formatDuration(forMs)}`);

export function absenceAction({ aid, name }: NodeView, allowedMs: Millis): Action {
  const choices = Array.from(new Set([...USUAL_MS, allowedMs]), (ms) => ({ value: String(ms), label: describe(ms) }));
  return {
    label: 'Expect absences',
    submit: 'Save',
    method: 'status.allow-absence',
    input: { node: aid },
    fields: [{ name: 'forMs', label: `Report ${name} as offline`, choices, value: String(allowedMs) }],
    async run({ values, callApproved }) {
      const forMs = Number(values['forMs']);
      await callApproved('status.allow-absence', { node: aid, forMs });
      return { message: `An absence of ${name} is reported ${describe(forMs)}.` };
    },
  };
}
