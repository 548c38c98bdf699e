import type { Action, Values } from '#agent/platform/contract/panel.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { DAY, HOUR, type Millis } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { allowAbsence } from '#agent/features/cluster/members/public/absence-change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';

const USUAL_MS = [0, HOUR, DAY, 3 * DAY, 7 * DAY, 30 * DAY, 180 * DAY];

const describe = (forMs: Millis): string => (forMs === 0 ? 'at once' : `after ${formatDuration(forMs)}`);

export function absenceAction(api: ApiCaller, { aid, name }: NodeView, allowedMs: Millis): Action {
  const choices = Array.from(new Set([...USUAL_MS, allowedMs]), (ms) => ({ value: String(ms), label: describe(ms) }));
  const inputOf = (values: Values): { nodes: string[]; forMs: Millis } => ({
    nodes: [name],
    forMs: Number(values['forMs']),
  });
  return changeAction(api, allowAbsence, inputOf, {
    label: 'Expect absences',
    submit: 'Save',
    subject: aid,
    fields: [{ name: 'forMs', label: `Report ${name} as offline`, choices, value: String(allowedMs) }],
    after: (_outcome, _values, { forMs }) => ({ message: `An absence of ${name} is reported ${describe(forMs)}.` }),
  });
}
