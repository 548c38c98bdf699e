import type { Block, Cell, Panel, PanelRequest } from '#agent/platform/contract/panel.ts';
import { copiesCell, deletedPanel, filesPanel } from './files-panel.ts';
import { repairState, STATE_WORDS } from './public/wording.ts';

export const panels: readonly Panel[] = [
  filesPanel,
  deletedPanel,
  { id: 'store', title: 'File store', load: ({ api }) => overview(api) },
];

const bytes = (value: number): Cell => ({ value, unit: 'bytes' });

async function overview(api: PanelRequest['api']): Promise<Block[]> {
  const status = await api.call('objects.status', {});
  return [
    {
      kind: 'figures',
      figures: [
        { label: 'Objects', value: status.objects },
        { label: 'Size', value: bytes(status.bytes) },
        { label: 'New writes', value: copiesCell({ copies: status.copiesNow, copiesWanted: status.copiesWanted }) },
        { label: 'Below target', value: status.degraded, note: `Repair: ${repairState(status)}` },
        { label: 'Conflicts', value: status.conflicts },
      ],
    },
    {
      kind: 'table',
      title: 'Disks',
      columns: ['Node', 'State', 'Used', 'Free', 'Written today', 'Damaged copies'],
      rows: status.nodes.map(({ name, state, usedBytes, freeBytes, writtenTodayBytes, damaged }) => ({
        cells: [
          { text: name, link: { panel: 'nodes', item: name } },
          { text: STATE_WORDS[state], tone: state === 'ok' ? 'good' : 'warning' },
          ...[usedBytes, freeBytes, writtenTodayBytes].map(bytes),
          damaged,
        ],
      })),
      empty: 'Disks appear after the first write.',
    },
  ];
}
