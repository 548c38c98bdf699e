/** The button that restores an app's data from its newest backup; for a global app, on one node or on all nodes. */
import { hostPathWarnings } from '#agent/features/deploy/services/public/host-data.ts';
import { namesSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import type { Action, Field, PanelRequest, Values } from '#agent/platform/contract/panel.ts';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { restoreApp } from '../public/changes.ts';

export function restoreAppAction({ api, formatDate }: PanelRequest, app: string, isGlobal: boolean): Action {
  const chosen = ({ set = app }: Values = {}): string => (namesSet(app, set) ? set : app);
  const form = async (): Promise<readonly Field[]> => {
    const { volumes } = await api.call('volumes.inventory', {});
    const sets = new Set(volumes.map(({ service }) => service).filter((set) => set !== app && namesSet(app, set)));
    const nodes = [...sets].map((set) => ({ value: set, label: set.slice(app.length + 1) }));
    return [{ name: 'set', label: 'Node', choices: [...nodes, { value: app, label: 'All nodes' }] }];
  };
  return changeAction(api, restoreApp, (values) => ({ name: chosen(values) }), {
    label: 'Restore',
    subject: app,
    ...(isGlobal && { form }),
    warnings: async () =>
      (await api.call('services.list', { name: app })).flatMap(({ spec }) => hostPathWarnings(spec)),
    show: ({ details = [], resolved: { at, source } }, { name }) => ({
      steps: [`Return ${name}'s data to ${source} ${formatDate(at)}.`, ...details],
    }),
    after: ({ result, details = [] }, _values, { name }) => ({
      message: [`${name}'s data is back from the backup of ${formatDate(result?.at ?? 0)}.`, ...details].join(' '),
    }),
  });
}
