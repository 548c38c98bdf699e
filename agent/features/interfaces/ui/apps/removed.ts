/** Removed apps whose definition the mesh still has. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { deployService } from '#agent/features/deploy/services/public/deploy-change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Row, Table } from '#agent/platform/contract/panel.ts';
import { START_PANEL } from '../panels/protocol.ts';
import { time } from '../panels/shared.ts';

export async function removedAppsTable(api: ApiCaller): Promise<Table> {
  const histories = Map.groupBy(await api.call('services.history', {}), ({ name }) => name);
  const rows = [...histories].flatMap(([name, changes]): Row[] => {
    const removal = changes.at(-1);
    const spec = changes.findLast((change) => change.spec !== null)?.spec;
    if (removal?.spec !== null || spec == null) return [];
    // The page removes only a stopped app.
    const replicas = changes.findLast((change) => (change.spec?.replicas ?? 0) > 0)?.spec?.replicas ?? 0;
    const request = { name, target: { kind: 'spec', spec: { ...spec, replicas } }, ifRevision: 0 } as const;
    const reinstall = changeAction(api, deployService, () => request, {
      label: 'Reinstall',
      subject: name,
      after: () => ({ link: { panel: START_PANEL, item: name } }),
    });
    return [{ cells: [name, time(removal.at), removal.author], actions: [reinstall] }];
  });
  return { kind: 'table', title: 'Removed apps', columns: ['App', 'Removed', 'By'], rows, pageRows: 3, empty: '' };
}
