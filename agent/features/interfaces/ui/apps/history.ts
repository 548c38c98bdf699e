/** An app's data, and the snapshots that it can return to. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { restoreVolumes, takeSnapshot } from '#agent/features/deploy/volumes/public/data-changes.ts';
import { removeVolumes } from '#agent/features/deploy/volumes/public/space-changes.ts';
import { filesLink } from '#agent/features/deploy/volumes/public/file-pages.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import type { SnapshotView } from '#agent/features/deploy/volumes/public/schemas.ts';
import { hostPathWarnings } from '#agent/features/deploy/services/public/host-data.ts';
import { volumePathOf } from '#agent/features/deploy/services/public/volume-names.ts';
import type { Action, PanelRequest, Row, Table, Toolbar } from '#agent/platform/contract/panel.ts';
import { nodeLink } from '../panels/shared.ts';

const PAGE_ROWS = 5;

export async function volumesTable({ api }: PanelRequest, { name }: ServiceView): Promise<Table> {
  const [volumes, sizes] = await Promise.all([
    api.call('volumes.list', { volume: name }),
    api.call('volumes.sizes', { volume: name }).catch(() => undefined),
  ]);
  const rows = volumes.map((volume): Row => ({
    cells: [
      { text: volumePathOf(volume.name) ?? volume.name, link: filesLink(`${volume.service}/${volume.name}`) },
      { text: volume.state, tone: volume.state === 'ready' ? 'good' : 'warning' },
      { value: sizes?.[volume.name] ?? null, unit: 'bytes' },
      nodeLink(volume.holder),
      volume.copies
        .map(({ node, isOnline, isDamaged, snapshotAt }) => {
          if (!isOnline) return `${node} (offline)`;
          return isDamaged === true || snapshotAt === null ? `${node} (incomplete)` : node;
        })
        .join(', ') || 'none',
    ],
  }));
  return {
    kind: 'table',
    title: 'Volumes',
    columns: ['Volume', 'State', 'Size', 'On', 'Copies'],
    rows,
    empty: 'None yet.',
  };
}

/** Returns the button that takes a snapshot. A global app has one set of volumes on each node, and no such button. */
export function snapshotToolbar({ api }: PanelRequest, { name, spec }: ServiceView): Promise<Toolbar> {
  const take = changeAction(api, takeSnapshot, { volume: name }, { label: 'Take a snapshot' });
  return Promise.resolve({ kind: 'toolbar', actions: spec.mode === 'global' ? [] : [take] });
}

export async function snapshotsTable({ api }: PanelRequest, { name: app, spec }: ServiceView): Promise<Table> {
  const volumes = spec.mode === 'global' ? await api.call('volumes.list', { volume: app }) : [{ service: app }];
  const lists = await Array.fromAsync(new Set(volumes.map(({ service }) => service)), async (name) =>
    (await api.call('volumes.snapshots', { volume: name })).map((snapshot) => ({ name, ...snapshot })),
  );
  const byTime = lists.length > 1 ? lists.flat().sort((a, b) => a.at - b.at) : lists.flat();
  // Changes that were set aside come first in the table, because they wait for the owner.
  const snapshots = byTime.toSorted((a, b) => Number(a.label === 'unreplicated') - Number(b.label === 'unreplicated'));
  const rows = snapshots.toReversed().map(({ name, ...snapshot }): Row => {
    const input = { volume: name, snapshot: snapshot.id };
    const restore = changeAction(api, restoreVolumes, input, { label: 'Restore', warnings: hostPathWarnings(spec) });
    const occasion =
      name === app ? occasionOf(snapshot) : `${occasionOf(snapshot) ?? 'taken'} on ${snapshot.nodes.join()}`;
    const look = { label: 'Delete', danger: true };
    const removal = snapshot.label === 'unreplicated' ? [changeAction(api, removeVolumes, input, look)] : [];
    const files: Action = {
      label: 'Files',
      method: 'volumes.files',
      input,
      opens: () => ({ message: 'Opened the snapshot.', link: filesLink(name, snapshot.id) }),
    };
    return { cells: [{ value: snapshot.at, unit: 'date' }, occasion], actions: [files, restore, ...removal] };
  });
  return {
    kind: 'table',
    title: 'Snapshots',
    columns: ['Taken', 'Occasion'],
    rows,
    pageRows: PAGE_ROWS,
    empty: 'This app has no snapshots.',
  };
}

function occasionOf({ label, isRequested, updates = [], changedBytes }: SnapshotView): string | null {
  if (changedBytes !== undefined) return `${formatBytes(changedBytes)} of changes that were set aside`;
  if (isRequested === true) return 'on request';
  if (updates.length > 0) return 'before an update';
  return label && { undo: 'before a restore', unreplicated: 'changes that were set aside' }[label];
}
