/** Volumes on the web page. */
import { describeCopies } from './public/describe-copies.ts';
import { serviceOfSet } from './public/node-sets.ts';
import type { Cell, Panel } from '#agent/platform/contract/panel.ts';
import { describeLoss, describeSpace, describeState, lossesOf } from './model/describe.ts';

const TONES = { ready: 'good', moving: 'active', waiting: 'critical', damaged: 'critical' } as const;

export const panels: readonly Panel[] = [
  {
    id: 'volumes',
    title: 'Volumes',
    summary: 'The folders in which apps keep their own data, such as a database.',
    async load({ api }) {
      const space = await api.call('volumes.space', {}).catch(() => []); // the list is useful without sizes
      const rows = (await api.call('volumes.list', {})).map((volume) => {
        const { service, name, holder, state } = volume;
        const cells: Cell[] = [
          { text: `${service}/${name}`, link: { panel: 'apps', item: serviceOfSet(service), section: 'data' } },
          { text: holder, link: { panel: 'nodes', item: holder } },
          ...describeSpace(space, volume),
          describeCopies(volume),
          { text: describeState(volume), tone: TONES[state] },
          lossesOf(volume).map(describeLoss).join('; ') || null,
        ];
        return { cells };
      });
      const empty = 'No volumes yet. They appear when you install an app that keeps data.';
      return [
        {
          kind: 'table',
          title: 'All volumes',
          columns: ['Volume', 'Holder', 'Size', 'Growth', 'Snapshots', 'Copies', 'State', 'Failovers'],
          rows,
          empty,
        },
      ];
    },
  },
];
