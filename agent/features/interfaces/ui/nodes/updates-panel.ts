/** The Updates page: roboNet and the system, now or on a schedule. */
import { RELEASES_PREFIX } from '#agent/features/storage/objects/public/releases.ts';
import type { NodeSchedule } from '#agent/features/maintenance/autoupdate/contract.ts';
import { systemStateOf } from '#agent/features/maintenance/autoupdate/public/system-state.ts';
import { startUpdateAction } from '#agent/features/maintenance/update/public/actions.ts';
import { ARCHIVE_NAME } from '#agent/features/maintenance/update/public/manifest.ts';
import type { UpdateStatus } from '#agent/features/maintenance/update/public/schemas.ts';
import type { Block, Cell, Details, Notices, PanelRequest } from '#agent/platform/contract/panel.ts';
import { isOnline, namesOf } from '../panels/chosen-nodes.ts';
import { powerAction } from '../panels/power-actions.ts';
import { noticeOf } from '../panels/problems.ts';
import { type CorePanel, nodeLink, type Snapshot, time } from '../panels/shared.ts';
import { systemUpdateAction } from '../panels/system-update-action.ts';
import { type Fleet, pendingUpdates, readFleet, systemUpdatedCell } from './fleet.ts';
import { rolloutBlocks } from './rollouts.ts';
import { releaseScheduleAction, systemScheduleAction } from './schedule-actions.ts';
import { describeCron } from '#core/terminal/cron.ts';

const OWN_PROBLEMS = /^(?:UPDATE_(?:STOPPED|DELAYED|SKIPPED)|RELEASE_|AUTOUPDATE_|PACKAGE_UPDATE_)/;
const OFF: Cell = { text: 'off', tone: 'muted' };

export const updatesPanel: CorePanel = {
  id: 'releases',
  title: 'Updates',
  async checklist(request) {
    const { api } = request;
    const [releases, schedule] = await Promise.all([
      api.call('update.status', {}),
      api.call('autoupdate.node-schedule', {}),
    ]);
    return [
      {
        kind: 'details',
        title: 'Automatic updates',
        entries: [
          ['roboNet', channelCell(request, releases)],
          ['System', scheduleCell(request, schedule)],
        ],
        actions: [releaseScheduleAction(request, releases), systemScheduleAction(request, schedule)],
      },
    ];
  },
  load: overview,
};

export const releaseFilePanel: CorePanel = {
  id: 'release-file',
  title: 'Update from a file',
  parent: updatesPanel.id,
  load: uploads,
};

async function overview(request: PanelRequest & Snapshot): Promise<readonly Block[]> {
  const fleet = await readFleet(request);
  const rows = fleet.nodes.map((node) => ({
    cells: [
      nodeLink(node.name),
      node.capabilities?.agentVersion ?? null,
      systemUpdatedCell(node),
      pendingUpdates(fleet, node),
    ],
  }));
  return [
    notices(request, fleet),
    ...rolloutBlocks(fleet, request.api),
    // The second call shows why the first has failed.
    releaseBlock(request, fleet.releases ?? (await request.api.call('update.status', {}))),
    systemBlock(request, fleet),
    { kind: 'table', title: 'Nodes', columns: ['Node', 'Version', 'System updated', 'Pending'], rows, empty: '' },
  ];
}

function notices({ api }: PanelRequest, { status, nodes }: Fleet): Notices {
  const problems = status.problems.filter(({ code }) => OWN_PROBLEMS.test(code)).map((each) => noticeOf(api, each));
  const due = nodes.filter((node) => isOnline(node) && systemStateOf(node).needsReboot);
  const isRestarting = status.approvals.some(({ operation }) => operation === 'reboot');
  if (due.length === 0 || isRestarting) return { kind: 'notices', notices: problems };
  const actions = [
    powerAction(
      api,
      'reboot',
      due.map(({ aid }) => aid),
    ),
  ];
  const text = `Restart ${namesOf(due)} to finish the system update`;
  return { kind: 'notices', notices: [...problems, { tone: 'active', text, next: '', actions }] };
}

async function uploads({ api }: PanelRequest): Promise<readonly Block[]> {
  const { objects } = await api.call('objects.list', { prefix: RELEASES_PREFIX });
  const rows = objects.map(({ name }) => ({
    cells: [name.slice(RELEASES_PREFIX.length)],
    actions: [startUpdateAction(api, { file: name })],
  }));
  const empty = `Download ${ARCHIVE_NAME} from the release, and upload it here. The mesh needs no internet for that.`;
  return [
    { kind: 'toolbar', upload: RELEASES_PREFIX },
    { kind: 'table', title: 'Uploaded releases', columns: ['File'], rows, empty },
  ];
}

function releaseBlock(request: PanelRequest, releases: UpdateStatus): Details {
  const { cancelled, check, nodes, rollout } = releases;
  return {
    kind: 'details',
    title: 'roboNet',
    entries: [
      ['Installed', [...new Set(nodes.flatMap(({ version }) => version ?? []))].join(', ')],
      ['Automatic updates', channelCell(request, releases)],
      ['Newest release', check?.error == null ? (check?.version ?? null) : { text: check.error, tone: 'warning' }],
      ['Cancelled release', cancelled],
      ['Last check', check && time(check.at)],
      ['Without internet', { text: releaseFilePanel.title, link: { panel: releaseFilePanel.id } }],
    ],
    actions: [
      ...(rollout?.state === 'running'
        ? []
        : [{ ...startUpdateAction(request.api, undefined), primary: rollout?.state !== 'stopped' }]),
      { ...releaseScheduleAction(request, releases), label: 'Schedule' },
    ],
  };
}

function systemBlock(request: PanelRequest, { nodes, schedule }: Fleet): Details {
  const uncovered = nodes.filter(({ aid }) => schedule?.nodes.includes(aid) === false);
  return {
    kind: 'details',
    title: 'System',
    entries: [
      ['Automatic updates', schedule === undefined ? 'unknown' : scheduleCell(request, schedule)],
      ['Next update', time(schedule?.nextAt ?? null)],
      ['Not on the schedule', namesOf(uncovered)],
    ],
    actions: [
      {
        ...systemUpdateAction(
          request.api,
          nodes.map(({ aid }) => aid),
        ),
        primary: true,
      },
      ...(schedule === undefined ? [] : [{ ...systemScheduleAction(request, schedule), label: 'Schedule' }]),
    ],
  };
}

function channelCell(request: PanelRequest, { channel }: UpdateStatus): Cell {
  if (channel === null) return OFF;
  return channel.cron === null
    ? { text: 'only reported', tone: 'active' }
    : cronCell(request, channel.cron, channel.timezone);
}

function scheduleCell(request: PanelRequest, schedule: NodeSchedule | null): Cell {
  if (schedule === null) return OFF;
  const { suspended, cron, timezone } = schedule;
  return suspended === null ? cronCell(request, cron, timezone) : { text: `suspended: ${suspended}`, tone: 'warning' };
}

function cronCell({ timeZone }: PanelRequest, cron: string, zone: string): Cell {
  return { text: describeCron(cron) + (zone === timeZone ? '' : ` (${zone})`), tone: 'good' };
}
