/** An app's data, and the versions and snapshots that it can return to. */
import type { ServiceView } from '#agent/features/deploy/services/contract.ts';
import type { SnapshotView } from '#agent/features/deploy/volumes/contract.ts';
import { deployAction, toneCell } from '#agent/lib/services/panel-parts.ts';
import type { Action, PanelRequest, Row, Table } from '#agent/platform/contract/panel.ts';
import { nodeLink } from '../panels/shared.ts';

const PAGE_ROWS = 5;

export async function volumesTable({ api }: PanelRequest, { name }: ServiceView): Promise<Table> {
  const [volumes, sizes] = await Promise.all([
    api.call('volumes.list', { volume: name }),
    api.call('volumes.sizes', { volume: name }).catch(() => undefined),
  ]);
  const rows = volumes.map((volume): Row => ({
    cells: [
      volume.name,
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

export async function versionsTable({ api, formatDate }: PanelRequest, app: ServiceView): Promise<Table> {
  const { name } = app;
  const [changes, snapshots] = await Promise.all([
    api.call('services.history', { name }),
    app.spec.volumes === undefined ? [] : api.call('volumes.snapshots', { volume: name }).catch(() => []),
  ]);
  const firsts = changes.filter(
    ({ version }, index) => changes.findIndex((other) => other.version === version) === index,
  );
  const rows = firsts.toReversed().flatMap(({ version, at, spec, outcome }): Row | readonly Row[] => {
    if (version === null) return [];
    const isCurrent = version === app.version;
    const images = Object.values(spec?.containers ?? {}).map(({ image }) => image);
    const snapshot = snapshots.findLast(({ updates = [] }) => updates.some(({ from }) => from === version)) ?? null;
    const rollBack = (label: string, data: string, restore?: string): Action => {
      const request = { name, target: { kind: 'rollback', version }, restore } as const;
      const summary = `Return ${name} to its version of ${at === null ? 'before' : formatDate(at)}. ${data}`;
      return deployAction(api, { label, input: request }, () => ({ request, summary }));
    };
    const actions = [
      rollBack('Roll back', 'Its data stays as it is.'),
      ...(snapshot === null
        ? []
        : [rollBack('Roll back with data', `Its data returns to ${formatDate(snapshot.at)}.`, snapshot.id)]),
    ];
    const hasFailed = outcome === 'failed';
    const state = isCurrent
      ? ({ text: 'current', tone: 'active' } as const)
      : ({ text: 'earlier', tone: 'muted' } as const);
    return {
      cells: [
        { value: at, unit: 'date' },
        hasFailed ? toneCell('failed') : state,
        { text: [...new Set(images)].join(', '), code: true },
      ],
      actions: isCurrent || hasFailed ? [] : actions,
    };
  });
  return {
    kind: 'table',
    title: 'Versions',
    columns: ['Deployed', 'State', 'Images'],
    rows,
    pageRows: PAGE_ROWS,
    empty: 'None is recorded.',
  };
}

export async function snapshotsTable({ api, formatDate }: PanelRequest, { name }: ServiceView): Promise<Table> {
  const snapshots = await api.call('volumes.snapshots', { volume: name });
  const rows = snapshots.toReversed().map((snapshot): Row => {
    const input = { volume: name, snapshot: snapshot.id };
    const when = formatDate(snapshot.at);
    const restore: Action = {
      label: 'Restore',
      method: 'volumes.restore',
      input,
      confirm: `Return ${name}'s data to ${when}?`,
      done: `${name}'s data is back at ${when}.`,
      async preview() {
        await api.call('volumes.restore', { ...input, dryRun: true });
        return {
          steps: [`${name} is stopped meanwhile.`, 'Its present data is kept as a snapshot, so you can undo this.'],
        };
      },
    };
    return { cells: [{ value: snapshot.at, unit: 'date' }, occasionOf(snapshot)], actions: [restore] };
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

function occasionOf({ label, updates = [] }: SnapshotView): string | null {
  if (updates.length > 0) return 'before an update';
  return label && { undo: 'before a restore', unreplicated: 'changes that a failover lost' }[label];
}
