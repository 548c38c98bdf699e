/** Plugins on the web page. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Block, Panel } from '#agent/platform/contract/panel.ts';
import type { PluginView } from './model/schemas.ts';
import { describePlugin } from './model/describe.ts';
import { removePlugin, resumePlugin, rollBackPlugin } from './public/changes.ts';

export const panels: readonly Panel[] = [
  {
    id: 'plugins',
    title: 'Plugins',
    load: async ({ api, item }): Promise<readonly Block[]> => {
      const plugins = await api.call('plugins.list', { name: item });
      if (item !== undefined)
        return plugins.map((view) => ({
          kind: 'details',
          title: item,
          entries: describePlugin(view),
          actions: actionsOf(api, view),
        }));
      const rows = plugins.map(({ manifest: { name, version, tier }, signer, rating, nodes }) => {
        const running = nodes.filter(({ state }) => state === 'running').length;
        const state = {
          text: `${String(running)} of ${String(nodes.length)} nodes`,
          tone: running === nodes.length ? 'good' : 'warning',
        } as const;
        return {
          cells: [
            { text: name, link: { panel: 'plugins', item: name } },
            version,
            tier,
            signer?.name ?? 'unsigned',
            `${String(rating.score)} of 6`,
            state,
          ],
        };
      });
      const columns = ['Plugin', 'Version', 'Tier', 'Publisher', 'Rating', 'Running on'];
      return [
        {
          kind: 'table',
          title: 'Plugins',
          columns,
          rows,
          empty: 'No plugin is installed. Create one with `robonet plugin new NAME`.',
        },
      ];
    },
  },
];

function actionsOf(api: ApiCaller, { manifest: { name }, previous, nodes }: PluginView): readonly Action[] {
  const isStopped = nodes.some(({ state }) => state === 'disabled' || state === 'suspended');
  return [
    ...(isStopped ? [changeAction(api, resumePlugin, { name }, { label: 'Resume' })] : []),
    ...(previous.length > 0 ? [changeAction(api, rollBackPlugin, { name }, { label: 'Roll back' })] : []),
    changeAction(api, removePlugin, { name, on: [] }, { label: 'Remove', danger: true }),
  ];
}
