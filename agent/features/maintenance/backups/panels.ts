/** Backups on the web page. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { backupDiskActions } from '#agent/features/maintenance/disks/public/actions.ts';
import type { Block, Action, Cell, Entries, Panel, PanelRequest, Row } from '#agent/platform/contract/panel.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { disproofOf, problemOf, titleOf } from './reports/report.ts';
import type { AppBackup, Destination } from './model/schemas.ts';
import { filesPanel } from './page/files-panel.ts';
import { dateOfRun } from './model/newest-copy.ts';
import { describePolicy } from './model/history.ts';
import { scheduleByTime } from './reports/history-report.ts';
import { backUpNow, endBackups } from './public/changes.ts';
import { backupDateCell, restoreAppAction } from './public/panel-parts.ts';
import { restoreMeshAction } from './page/restore-actions.ts';
import { scheduleAction } from './page/set-up-actions.ts';
import { continueRestoreAction } from './public/restore-buttons.ts';
import { keyAction } from './public/key-action.ts';
import { contentsAction } from './page/contents-form.ts';
import { timeAction } from './page/time-form.ts';
import { NODE_GONE } from './model/keys.ts';
import { DAY } from '#core/time/time.ts';
import { gapProblems } from './reports/gaps.ts';

const MISSING: Cell = { text: 'not yet', tone: 'warning' };

export const panels: readonly Panel[] = [
  {
    id: 'backups',
    title: 'Backups',
    async checklist(request) {
      const { api } = request;
      const hasKey = (await api.call('backups.recovery-key', {})).key !== null;
      const scheduled = (await api.call('backups.list', {})).filter(({ schedule }) => schedule?.ended === null);
      const entries: Entries = [
        ['Recovery key', hasKey ? { text: 'made', tone: 'good' } : MISSING],
        ...(scheduled.length === 0 ? [['Daily backup', MISSING] as const] : []),
        ...scheduled.map((each) => [each.disk ?? each.path, outcomeOf(each)] as const),
      ];
      const actions = hasKey
        ? [...(await backupDiskActions(api, false)), scheduleAction(request)]
        : [keyAction(api, 'first')];
      return [{ kind: 'details', title: 'Backup', entries, actions }];
    },
    async load(request) {
      const { api } = request;
      const [destinations, apps] = await Promise.all([api.call('backups.list', {}), api.call('backups.apps', {})]);
      const definitions = await api.call('services.definitions', {});
      const globals = definitions.filter(({ spec }) => spec.mode === 'global').map(({ name }) => name);
      const { problems } = await api.call('status.checked', {});
      const unreachable = problems.filter(({ code }) => code === 'BACKUP_UNREACHABLE').map(({ text }) => text);
      const links = [
        { label: 'Browse files', panel: filesPanel.id, method: 'backups.files' },
        { label: 'Set-up', panel: 'setup' },
        { label: 'Recovery', panel: 'recovery' },
      ] as const;
      const actions = (await api.call('backups.restores', {})).map(({ node, id, request: stored }) =>
        continueRestoreAction(api, { node, id }, request.formatDate, stored),
      );
      return [
        { kind: 'toolbar', links: destinations.length === 0 ? links.slice(1) : links, actions },
        {
          kind: 'table',
          title: 'Targets',
          columns: ['Target', 'Last run', 'Last backup', 'Size', 'Every', 'At', 'Keeps', 'Made by', 'Note'],
          rows: destinations.map((backup) => targetRow(request, backup, unreachable)),
          empty: 'Nothing is backed up. Schedule a backup under Set-up.',
        },
        {
          kind: 'table',
          title: 'Apps',
          columns: ['App', 'Last backup', 'Oldest backup', 'Last drill', 'Note'],
          rows: apps.map((app) => appRow(request, app, globals.includes(app.name))),
          empty: 'No apps yet.',
        },
      ];
    },
  },
  filesPanel,
  {
    id: 'recovery',
    title: 'Recovery',
    parent: 'backups',
    checklist: async (request) => [await restoreBlock(request)],
    async load(request) {
      const { api } = request;
      const targets = (await api.call('backups.list', {})).map(
        ({ host, path, disk }) => `${path} (${disk === undefined ? host : `${disk} on ${host}`})`,
      );
      const entries = [
        ['Keep these targets with it', targets.join('\n')],
        ['Without a mesh', "The key's file says how to get your files with the program restic."],
      ] as const;
      const { key } = await api.call('backups.recovery-key', {});
      const actions =
        key === null ? [keyAction(api, 'first')] : [keyAction(api, 'secrets'), keyAction(api, 'rotation')];
      return [await restoreBlock(request), { kind: 'details', title: 'Recovery key', entries, actions }];
    },
  },
];

async function restoreBlock(request: PanelRequest): Promise<Block> {
  const entries = [['You need', 'Its backup and its recovery key. Restore it before you make a new key.']] as const;
  const actions = [...(await backupDiskActions(request.api, true)), restoreMeshAction(request)];
  return { kind: 'details', title: 'Replacing a lost mesh?', entries, actions };
}

function outcomeOf(backup: Destination): Cell {
  const link = { panel: 'backups' };
  if (backup.schedule?.ended != null) return { text: 'no longer runs', tone: 'critical', link };
  if (backup.lastFailure !== null) return { text: 'failed', tone: 'critical', link };
  if (backup.lastGood === null)
    return backup.isFirstRunUnderWay === true
      ? { text: 'under way', tone: 'active' }
      : { text: 'not finished', tone: 'warning' };
  if (backup.failedDrills !== undefined) return { text: 'failed a drill', tone: 'critical', link };
  if (gapProblems(backup).length > 0) return { text: 'incomplete', tone: 'warning', link };
  const hasProblem = problemOf(backup, systemClock.wall()) !== undefined;
  return hasProblem ? { text: 'needs attention', tone: 'warning', link } : { text: 'succeeded', tone: 'good' };
}

/** `unreachable` has the texts of the problems of backups that are out of reach. */
function targetRow(request: PanelRequest, backup: Destination, unreachable: readonly string[]): Row {
  const whyUnreachable = unreachable.find((text) => text.includes(`${titleOf(backup)} `));
  const { host, path, schedule, lastGood, lastFailure } = backup;
  const name = backup.disk ?? path;
  const omitted = (lastGood?.omitted ?? []).join('; ');
  return {
    cells: [
      name,
      whyUnreachable === undefined ? outcomeOf(backup) : { text: 'out of reach', tone: 'warning' },
      backupDateCell(request, lastGood && dateOfRun(lastGood)),
      { value: lastGood?.bytes ?? null, unit: 'bytes' },
      schedule === null ? 'not scheduled' : { value: schedule.everyMs, unit: 'ms' },
      schedule?.timeOfDay ? `${schedule.timeOfDay.time} (${schedule.timeOfDay.timezone})` : null,
      schedule && describePolicy(schedule),
      host,
      whyUnreachable ??
        schedule?.ended ??
        lastFailure?.cause ??
        disproofOf(backup) ??
        (omitted && `Not included: ${omitted}`),
    ],
    actions: targetActions(request, backup),
  };
}

function targetActions(request: PanelRequest, backup: Destination): readonly Action[] {
  const { api } = request;
  const { host, path, schedule } = backup;
  if (schedule === null) return [];
  const end = changeAction(api, endBackups, { node: host, path }, { label: 'End', danger: true });
  if (schedule.ended === NODE_GONE) return [end];
  const start = (label: string, drill: boolean): Action =>
    changeAction(api, backUpNow, { node: host, path, drill }, { label });
  return [
    start('Back up now', false),
    start('Run a drill', true),
    contentsAction(api, backup, schedule),
    ...(schedule.everyMs % DAY === 0 ? [timeAction(request, backup, schedule)] : []),
    ...(schedule.periods === undefined ? [keepByTimeAction(scheduleByTime(backup, schedule))] : []),
    end,
  ];
}

function keepByTimeAction(input: ReturnType<typeof scheduleByTime>): Action {
  return {
    label: 'Keep a year of backups',
    method: 'backups.schedule',
    input,
    confirm: `Keep ${describePolicy(input)} in ${input.path}? They need more space there.`,
    done: 'The backup now keeps weekly and monthly generations too.',
  };
}

function appRow(
  request: PanelRequest,
  { name, hasData, backedUpAt, since, isPartial, drill }: AppBackup,
  isGlobal: boolean,
): Row {
  const omission: Cell = isPartial ? { text: 'Backed up only in part', tone: 'warning' } : null;
  return {
    cells: [
      { text: name, link: { panel: 'apps', item: name, section: 'data' } },
      backupDateCell(request, backedUpAt),
      since === null ? null : backupDateCell(request, since),
      drill === null
        ? 'never'
        : {
            text: `${drill.ok ? 'passed' : 'failed'} ${request.formatDate(drill.at)}`,
            tone: drill.ok ? 'good' : 'critical',
          },
      drill?.ok === false ? drill.text : omission,
    ],
    actions: backedUpAt === null || !hasData ? [] : [restoreAppAction(request, name, isGlobal)],
  };
}
