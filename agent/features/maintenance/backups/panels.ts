/** Backups on the web page. */
import type { Action, Cell, Panel, PanelRequest, Row } from '#agent/platform/contract/panel.ts';
import type { AppBackup, Destination } from './contract.ts';
import { ANY_NODE } from './keys.ts';

const NEVER: Cell = { text: 'never', tone: 'warning' };

export const panels: readonly Panel[] = [
  {
    id: 'backups',
    title: 'Backups',
    async load(request) {
      const { api } = request;
      const [destinations, apps] = await Promise.all([api.call('backups.list', {}), api.call('backups.apps', {})]);
      return [
        {
          kind: 'table',
          title: 'Targets',
          columns: ['Target', 'Last run', 'Last good run', 'Size', 'Every', 'Made by', 'Note'],
          rows: destinations.map(targetRow),
          empty:
            'Nothing is backed up. Schedule a backup with `robonet store backup /mnt/usb/backup --on NODE --every 1d`.',
        },
        {
          kind: 'table',
          title: 'Apps',
          columns: ['App', 'Last backup', 'Last drill', 'Note'],
          rows: apps.map((app) => appRow(request, app)),
          empty: 'No apps yet.',
        },
      ];
    },
  },
];

function targetRow({ host, path, schedule, lastGood, lastFailure }: Destination): Row {
  const input = { node: host === ANY_NODE ? undefined : host, path };
  const start = (label: string, drill: boolean, confirm: string): Action => ({
    label,
    method: 'backups.run',
    input: { ...input, drill },
    confirm,
    done: 'The backup is running. Its result will appear on this page.',
  });
  const omitted = (lastGood?.omitted ?? []).join('; ');
  const outcome: Cell =
    lastGood === null ? { text: 'not finished', tone: 'warning' } : { text: 'succeeded', tone: 'good' };
  return {
    cells: [
      path,
      lastFailure === null ? outcome : { text: 'failed', tone: 'critical' },
      lastGood === null ? NEVER : { value: lastGood.at, unit: 'time' },
      { value: lastGood?.bytes ?? null, unit: 'bytes' },
      schedule === null ? 'not scheduled' : { value: schedule.everyMs, unit: 'ms' },
      host,
      lastFailure?.cause ?? schedule?.ended ?? (omitted && `Not included: ${omitted}`),
    ],
    actions:
      schedule === null
        ? []
        : [
            start('Back up now', false, `Back up to ${path} now?`),
            start(
              'Run a drill',
              true,
              `Back up to ${path}, then start a copy of each app from that backup? The real apps keep running.`,
            ),
          ],
  };
}

function appRow(request: PanelRequest, { name, hasData, backedUpAt, drill }: AppBackup): Row {
  return {
    cells: [
      { text: name, link: { panel: 'apps', item: name } },
      backedUpAt === null ? NEVER : { value: backedUpAt, unit: 'time' },
      drill === null
        ? 'never'
        : {
            text: `${drill.ok ? 'passed' : 'failed'} ${request.formatDate(drill.at)}`,
            tone: drill.ok ? 'good' : 'critical',
          },
      drill?.ok === false ? drill.text : null,
    ],
    actions: backedUpAt === null || !hasData ? [] : [restoreAction(request, name)],
  };
}

function restoreAction({ api, formatDate }: PanelRequest, name: string): Action {
  return {
    label: 'Restore',
    method: 'backups.restore-app',
    input: { name },
    done: `${name}'s data is back from the backup.`,
    async preview() {
      const { at } = await api.call('backups.restore-app', { name, dryRun: true });
      return {
        steps: [
          `Return ${name}'s data to the backup of ${formatDate(at)}.`,
          `${name} is stopped meanwhile, and its present data is kept.`,
        ],
      };
    },
  };
}
