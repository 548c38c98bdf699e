import type { Panel } from '#agent/platform/contract/panel.ts';
import { STRIKER_COLUMNS, strikerRows, USAGE_COLUMNS, usageRow } from './tables.ts';

export const panels: readonly Panel[] = [
  {
    id: 'forge',
    title: 'Models',
    load: async ({ api }) => {
      const [{ strikers }, usage] = await Promise.all([
        api.call('forge.list', {}),
        api.call('forge.usage', { days: 30 }),
      ]);
      const rows = strikers.flatMap(strikerRows).map((cells) => ({ cells }));
      return [
        {
          kind: 'table',
          title: 'Model servers',
          columns: STRIKER_COLUMNS,
          rows,
          empty: 'No node serves a model. Add one with `robonet forge add URL`.',
        },
        {
          kind: 'table',
          title: 'Usage in 30 days',
          columns: USAGE_COLUMNS,
          rows: usage.rows.map((row) => ({ cells: usageRow(row) })),
          empty: 'No requests yet.',
        },
      ];
    },
  },
];
