/** Operations on the web page. */
import type { Panel, Row, Tone } from '#agent/platform/contract/panel.ts';
import { isOpen, type OperationView } from '#agent/platform/operations/view.ts';
import { detailText, stateText } from './describe.ts';
import { cancelAction, resumeAction } from './public/actions.ts';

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
        rows: (await api.call('operations.list', {})).toReversed().map(rowOf),
        empty: 'Long work, such as a restore, shows here. It goes on when you close the page.',
      },
    ],
  },
];

function rowOf(operation: OperationView): Row {
  const { id, node, title, state, isStuck, startedAt, author, nodeName } = operation;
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
      ...(state === 'stopped' ? [resumeAction({ id, node })] : []),
      ...(isOpen(operation) ? [cancelAction({ id, node })] : []),
    ],
  };
}
