/** An app's data, and the versions and snapshots that it can return to. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { restoreVolumes } from '#agent/features/deploy/volumes/public/data-changes.ts';
import { removeVolumes } from '#agent/features/deploy/volumes/public/space-changes.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { HistoryEntry, ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import type { SnapshotView } from '#agent/features/deploy/volumes/public/schemas.ts';
import { stepSentences } from '#agent/features/cluster/changes/public/wording.ts';
import { fieldSentence } from '#agent/features/deploy/services/public/plan-texts.ts';
import { hostPathWarnings } from '#agent/features/deploy/services/public/host-data.ts';
import { fieldDiffs } from '#agent/features/deploy/services/public/difference.ts';
import { volumePathOf } from '#agent/features/deploy/services/public/volume-names.ts';
import { deployAction } from '#agent/features/deploy/services/public/panel-parts.ts';
import type { Action, Cell, PanelRequest, Row, Table } from '#agent/platform/contract/panel.ts';
import { mountedDifferences } from './file-differences.ts';
import { nodeLink } from '../panels/shared.ts';

const PAGE_ROWS = 5;
const CHANGES_SHOWN = 3;
const VERSION_STATES = {
  current: { text: 'current', tone: 'active' },
  replaced: { text: 'earlier', tone: 'muted' },
  unproven: { text: 'earlier', tone: 'muted' },
  failed: { text: 'failed', tone: 'critical' },
} as const;

export async function volumesTable({ api }: PanelRequest, { name }: ServiceView): Promise<Table> {
  const [volumes, sizes] = await Promise.all([
    api.call('volumes.list', { volume: name }),
    api.call('volumes.sizes', { volume: name }).catch(() => undefined),
  ]);
  const rows = volumes.map((volume): Row => ({
    cells: [
      volumePathOf(volume.name) ?? volume.name,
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

export async function versionsTable({ api, formatDate }: PanelRequest, { name, spec }: ServiceView): Promise<Table> {
  const versions = await api.call('services.versions', { name });
  const history = await api.call('services.history', { name });
  const rows = versions.toReversed().map(({ version, at, author, state, images, snapshot }): Row => {
    const rollBack = (label: string, data: string, withData = false): Action => {
      const sentence = `That is its version of ${at === null ? 'before' : formatDate(at)}. ${data}`;
      return deployAction(
        api,
        name,
        { kind: 'rollback', version, withData },
        {
          label,
          show: (plan) => ({
            steps: stepSentences({ ...plan, details: [sentence, ...(plan.details ?? [])] }),
            differences: mountedDifferences(spec, plan.resolved.spec),
          }),
        },
      );
    };
    const actions = [
      rollBack('Roll back', 'Its data stays as it is.'),
      ...(snapshot === null
        ? []
        : [rollBack('Roll back with data', `Its data returns to ${formatDate(snapshot.at)}.`, true)]),
    ];
    return {
      cells: [
        { value: at, unit: 'date' },
        VERSION_STATES[state],
        describeChange(history, at),
        author,
        { text: [...new Set(images.map(({ image }) => image))].join(', '), code: true },
      ],
      actions: state === 'current' || state === 'failed' ? [] : actions,
    };
  });
  return {
    kind: 'table',
    title: 'Versions',
    columns: ['Deployed', 'State', 'Change', 'By', 'Images'],
    rows,
    pageRows: PAGE_ROWS,
    empty: 'None is recorded.',
  };
}

/**
 * Describes the change that was deployed at time `at`. Returns null if the history no longer has the definition before
 * that change.
 */
function describeChange(history: readonly HistoryEntry[], at: number | null): Cell {
  const index = history.findIndex((entry) => entry.at === at);
  const after = history[index];
  const before = history[index - 1]?.spec;
  if (after?.action === 'created' || before === null) return 'Install it.';
  if (after?.spec == null || before === undefined) return null;
  const diffs = fieldDiffs(before, after.spec).filter(({ field }) => field !== 'generation');
  const all = new Set(
    diffs.map((each) => (/^secrets?$/.test(each.field) ? 'Store new private values.' : fieldSentence(each))),
  );
  const more = all.size > CHANGES_SHOWN ? ` And ${all.size - CHANGES_SHOWN} more.` : '';
  const withoutLongValues = [...all].map((text) => text.replace(/ (?:from|to) (?:.{160,}|.*\brn1.*)/, '.'));
  // Hidden values look alike.
  const otherwise = before.generation === after.spec.generation ? 'Change its variables.' : 'Restart it.';
  const text = withoutLongValues.slice(0, CHANGES_SHOWN).join(' ') + more || otherwise;
  return { text, differences: mountedDifferences(before, after.spec) };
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
    const occasion = name === app ? occasionOf(snapshot) : `${occasionOf(snapshot) ?? ''} on ${snapshot.nodes.join()}`;
    const look = { label: 'Delete', danger: true };
    const removal = snapshot.label === 'unreplicated' ? [changeAction(api, removeVolumes, input, look)] : [];
    return { cells: [{ value: snapshot.at, unit: 'date' }, occasion], actions: [restore, ...removal] };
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

function occasionOf({ label, updates = [], changedBytes }: SnapshotView): string | null {
  if (changedBytes !== undefined) return `${formatBytes(changedBytes)} of changes that were set aside`;
  if (updates.length > 0) return 'before an update';
  return label && { undo: 'before a restore', unreplicated: 'changes that were set aside' }[label];
}
