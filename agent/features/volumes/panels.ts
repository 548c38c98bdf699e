/** Volumes on the web page. */
import type { Cell, Panel } from '#agent/platform/panel.ts';
import { describeCopies, describeLoss, describeState } from './describe.ts';

const TONES = { ready: 'good', moving: 'active', waiting: 'critical' } as const;

export const panels: readonly Panel[] = [
  {
    id: 'volumes',
    title: 'Volumes',
    async load({ api }) {
      const rows = (await api.call('volumes.list', {})).map((volume) => {
        const { service, name, holder, state, loss } = volume;
        const cells: Cell[] = [
          `${service}/${name}`,
          { text: holder, link: { panel: 'nodes', item: holder } },
          describeCopies(volume),
          { text: describeState(volume), tone: TONES[state] },
          loss === null ? null : describeLoss(loss),
        ];
        return { cells };
      });
      const empty = 'No volumes yet. See `robonet volume --help`.';
      return [{ kind: 'table', title: 'All volumes', columns: ['Volume', 'Holder', 'Copies', 'State', 'Last failover'], rows, empty }];
    },
  },
];
