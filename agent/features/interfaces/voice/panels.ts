import type { Panel } from '#agent/platform/contract/panel.ts';

export const panels: readonly Panel[] = [
  {
    id: 'voice',
    title: 'Voice',
    load: async ({ api }) => {
      const { recognizers, server, records } = await api.call('voice.audit', {});
      return [
        {
          kind: 'details',
          title: 'Speech recognition',
          entries: [
            ['Nodes that may receive audio', recognizers.join(', ') || 'None; run sudo robonet voice setup on a node'],
            ['Wyoming server', server],
          ],
        },
        {
          kind: 'table',
          title: 'Changes attempted by voice or switch',
          columns: ['Change', 'Outcome', 'User', 'Node', 'Time'],
          rows: records.map(({ change, outcome, user, node, at }) => ({
            cells: [
              change,
              { text: outcome, tone: outcome === 'confirmed' ? 'good' : 'muted' },
              user,
              node,
              { value: at, unit: 'time' },
            ],
          })),
          empty: 'None yet. Start with `robonet voice listen` or `robonet voice switch`.',
        },
      ];
    },
  },
];
