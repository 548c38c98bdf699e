/** Removed apps whose definition the mesh still has. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { deployService } from '#agent/features/deploy/services/public/deploy-change.ts';
import { volumePathOf } from '#agent/features/deploy/services/public/volume-names.ts';
import { filesLink } from '#agent/features/deploy/volumes/public/file-pages.ts';
import { namesSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import type { VolumeView } from '#agent/features/deploy/volumes/public/schemas.ts';
import { removeVolumes } from '#agent/features/deploy/volumes/public/space-changes.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Row, Table } from '#agent/platform/contract/panel.ts';
import { START_PANEL } from '../panels/protocol.ts';
import { type Blocks, time } from '../panels/shared.ts';

interface RemovedApp {
  readonly name: string;
  readonly at: number | null;
  readonly author: string | null;
  readonly reinstall: Action;
}

export async function removedApps(api: ApiCaller): Promise<readonly RemovedApp[]> {
  const histories = Map.groupBy(await api.call('services.history', {}), ({ name }) => name);
  return [...histories].flatMap(([name, changes]): RemovedApp[] => {
    const removal = changes.at(-1);
    const spec = changes.findLast((change) => change.spec !== null)?.spec;
    if (removal?.spec !== null || spec == null) return [];
    // An app may have been stopped before it was removed.
    const replicas = changes.findLast((change) => (change.spec?.replicas ?? 0) > 0)?.spec?.replicas ?? 0;
    const request = { name, target: { kind: 'spec', spec: { ...spec, replicas } }, ifRevision: 0 } as const;
    const reinstall = changeAction(api, deployService, () => request, {
      label: 'Reinstall',
      subject: name,
      after: () => ({ link: { panel: START_PANEL, item: name } }),
    });
    return [{ name, at: removal.at, author: removal.author, reinstall }];
  });
}

export async function removedAppsTable(api: ApiCaller): Promise<Table> {
  const rows = (await removedApps(api)).map(({ name, at, author, reinstall }): Row => ({
    cells: [{ text: name, link: { panel: START_PANEL, item: name } }, time(at), author],
    actions: [reinstall],
  }));
  return { kind: 'table', title: 'Removed apps', columns: ['App', 'Removed', 'By'], rows, pageRows: 3, empty: '' };
}

/** Returns the page of an app that the mesh does not have. Its volumes may have outlived its history. */
export async function absentAppPage(api: ApiCaller, name: string): Promise<Blocks> {
  const [apps, volumes] = await Promise.all([removedApps(api), api.call('volumes.list', {}).catch(() => undefined)]);
  const removed = apps.find((app) => app.name === name);
  const kept = volumes?.filter(({ service }) => namesSet(name, service));
  const data = kept === undefined || kept.length === 0 ? [] : [keptVolumesTable(name, kept)];
  if (removed === undefined && data.length === 0) {
    const link = { label: 'Install an app', panel: 'catalog' };
    return [{ kind: 'notices', notices: [{ tone: 'muted', text: `No app is named ${name}.`, next: '', link }] }];
  }
  // A global app has a set of volumes on each node.
  const removals = [...Map.groupBy(kept ?? [], ({ service }) => service)].map(([volume, [first]]) => {
    const label = volume === name ? 'Delete its data' : `Delete its data on ${first?.holder ?? volume}`;
    return changeAction(api, removeVolumes, { volume }, { label, danger: true });
  });
  return [
    {
      kind: 'details',
      title: name,
      icon: { app: name },
      state: { text: 'removed', tone: 'muted' },
      entries: [
        ['Removed', time(removed?.at ?? null)],
        ['By', removed?.author ?? null],
        ['Volumes kept', kept === undefined ? 'unknown' : kept.length || 'none'],
      ],
      actions: [...(removed === undefined ? [] : [{ ...removed.reinstall, primary: true }]), ...removals],
    },
    ...data,
  ];
}

function keptVolumesTable(app: string, volumes: readonly VolumeView[]): Table {
  const rows = volumes.map(({ service, name, holder }): Row => ({
    cells: [{ text: volumePathOf(name) ?? name, link: filesLink(`${service}/${name}`) }, holder],
  }));
  return { kind: 'table', title: `Data of ${app}`, columns: ['Volume', 'On'], rows, empty: '' };
}
