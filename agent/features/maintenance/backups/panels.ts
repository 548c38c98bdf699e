/** Backups on the web page. */
import { hostPathWarnings } from '#agent/features/deploy/services/public/host-data.ts';
import type {
  Action,
  ActionContext,
  ActionResult,
  Cell,
  Panel,
  PanelRequest,
  Row,
} from '#agent/platform/contract/panel.ts';
import type { AppBackup, Destination } from './contract.ts';
import { filesPanel } from './files-panel.ts';
import { PLAIN_RESTIC } from './restic/instructions.ts';
import { followRun } from './follow-run.ts';

const NEVER: Cell = { text: 'never', tone: 'warning' };

export const panels: readonly Panel[] = [
  {
    id: 'backups',
    title: 'Backups',
    async load(request) {
      const { api } = request;
      const [destinations, apps] = await Promise.all([api.call('backups.list', {}), api.call('backups.apps', {})]);
      const links = [
        { label: 'Browse files', panel: filesPanel.id, method: 'backups.files' },
        { label: 'Recovery', panel: 'recovery' },
      ] as const;
      return [
        { kind: 'toolbar', links: destinations.length === 0 ? [] : links },
        {
          kind: 'table',
          title: 'Targets',
          columns: ['Target', 'Last run', 'Last good run', 'Size', 'Every', 'Made by', 'Note'],
          rows: destinations.map(targetRow),
          empty:
            'Nothing is backed up. Schedule a backup with `robonet backup run /mnt/usb/backup --on NODE --every 1d`.',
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
  filesPanel,
  {
    id: 'recovery',
    title: 'Recovery',
    parent: 'backups',
    async load({ api }) {
      const targets = (await api.call('backups.list', {})).map(({ host, path }) => `${path} (${host})`);
      const restore =
        'Provision new machines, and run:\n  robonet backup restore --from TARGET --key-file recovery.key';
      return [
        {
          kind: 'text',
          title: 'Keep this with your recovery key',
          text: ['Targets:', ...targets, '', restore].join('\n'),
        },
        { kind: 'text', title: 'Without a mesh', text: PLAIN_RESTIC.join('\n') },
      ];
    },
  },
];

function targetRow({ host, path, schedule, lastGood, lastFailure }: Destination): Row {
  const start = (label: string, drill: boolean, confirm: string): Action => ({
    label,
    method: 'backups.run',
    input: { node: host, path, drill },
    confirm,
    run: (context) => runBackup(context, { host, path }, drill),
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

async function runBackup(
  { api, progress }: ActionContext,
  target: Pick<Destination, 'host' | 'path'>,
  drill: boolean,
): Promise<ActionResult> {
  const result = await followRun(api, target, { drill, progress });
  if ('failure' in result)
    return { message: `The backup failed: ${result.failure.cause}. ${result.failure.next}`, tone: 'critical' };
  const { drills, good } = result;
  const omitted = good.omitted ?? [];
  const sentences = [
    `The backup to ${target.path} has finished.`,
    ...drills.map(({ name, ok, text }) => `${name} ${ok ? 'passed' : 'failed'} the drill: ${text}.`),
    ...(drill && drills.length === 0 ? ['It holds no app that a drill can start.'] : []),
    ...(omitted.length > 0 ? [`Not included: ${omitted.join('; ')}.`] : []),
  ];
  const message = sentences.join(' ');
  if (drills.some(({ ok }) => !ok)) return { message, tone: 'critical' };
  const lacksData = good.lacksSecrets === true || (good.partialApps ?? []).length > 0;
  return { message, tone: lacksData ? 'warning' : 'good' };
}

function appRow(request: PanelRequest, { name, hasData, backedUpAt, isPartial, drill }: AppBackup): Row {
  const omission: Cell = isPartial ? { text: 'Backed up only in part', tone: 'warning' } : null;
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
      drill?.ok === false ? drill.text : omission,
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
      const [app] = await api.call('services.list', { name });
      return {
        warnings: app === undefined ? [] : hostPathWarnings(app.spec),
        steps: [
          `Return ${name}'s data to the backup of ${formatDate(at)}.`,
          `${name} is stopped meanwhile, and its present data is kept.`,
        ],
      };
    },
  };
}
