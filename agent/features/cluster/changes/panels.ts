/**
 * The Operations panel of the web page. It is here because its buttons run changes, and the operations feature cannot
 * import this feature, which depends on it.
 */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Panel, Row, Tone } from '#agent/platform/contract/panel.ts';
import { isOpen, type OperationView } from '#agent/platform/operations/view.ts';
import { detailText, stateText } from '#agent/features/cluster/operations/public/describe.ts';
import { cancelAction, resumeAction } from './public/operation-actions.ts';

const TONES: Readonly<Record<OperationView['state'], Tone>> = {
  running: 'active',
  stopped: 'warning',
  done: 'good',
  failed: 'warning',
  cancelled: 'muted',
};

export const panels: readonly Panel[] = [
  {
    id: 'operations',
    title: 'Operations',
    load: async ({ api }) => [
      {
        kind: 'table',
        title: 'Operations',
        columns: ['Operation', 'State', 'Detail', 'Started', 'By', 'Node'],
        rows: (await api.call('operations.list', {})).toReversed().map((each) => rowOf(api, each)),
        empty: 'Long work, such as a restore, shows here. It goes on when you close the page.',
      },
    ],
  },
];

function rowOf(api: ApiCaller, operation: OperationView): Row {
  const { id, title, state, isStuck, startedAt, author, nodeName } = operation;
  return {
    cells: [
      title,
      { text: stateText(operation), tone: isStuck ? 'warning' : TONES[state] },
      detailText(operation) || null,
      { value: startedAt, unit: 'time' },
      author,
      nodeName,
    ],
    actions: [
      ...(state === 'stopped' ? [resumeAction(api, id)] : []),
      ...(isOpen(operation) ? [cancelAction(api, id)] : []),
    ],
  };
}
