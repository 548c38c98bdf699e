/** Updates of roboNet on the web page. */
import type { Action, Block, Details, Panel, PanelRequest, Tone } from '#agent/platform/contract/panel.ts';
import { cancelUpdateAction, startUpdateAction, unfollowAction } from './public/actions.ts';
import { ARCHIVE_NAME } from './public/manifest.ts';
import { DEFAULT_CRON, type NodeState, type UpdateStatus, UPLOADS } from './public/schemas.ts';

const TONES: Readonly<Record<NodeState['state'], Tone>> = {
  current: 'good',
  waiting: 'muted',
  offline: 'muted',
  updating: 'active',
  failed: 'warning',
  skipped: 'warning',
};

export const panels: readonly Panel[] = [
  {
    id: 'releases',
    title: 'Update roboNet',
    checklist: async (request) => [summary(request, await request.api.call('update.status', {}))],
    load: (request) => (request.item === 'file' ? uploads(request) : overview(request)),
  },
];

async function overview(request: PanelRequest): Promise<readonly Block[]> {
  const status = await request.api.call('update.status', {});
  const rows = status.nodes.map(({ name, version, state, detail }) => ({
    cells: [name, version, status.rollout && { text: state, tone: TONES[state] }, detail || null],
  }));
  return [
    summary(request, status),
    {
      kind: 'toolbar',
      links: [{ label: 'Update from a file', panel: 'releases', item: 'file', method: 'update.start' }],
    },
    { kind: 'table', title: 'Nodes', columns: ['Node', 'Version', 'Update', 'Detail'], rows, empty: '' },
  ];
}

async function uploads({ api }: PanelRequest): Promise<readonly Block[]> {
  const { objects } = await api.call('objects.list', { prefix: UPLOADS });
  const rows = objects.map(({ name }) => ({
    cells: [name.slice(UPLOADS.length)],
    actions: [startUpdateAction(api, { file: name })],
  }));
  const empty = `Download ${ARCHIVE_NAME} from the release, and upload it here. The mesh needs no internet for that.`;
  return [
    { kind: 'toolbar', upload: UPLOADS },
    { kind: 'table', title: 'Uploaded releases', columns: ['File'], rows, empty },
  ];
}

function summary({ api, timeZone }: PanelRequest, status: UpdateStatus): Details {
  const { channel, check, rollout, nodes } = status;
  const url = channel?.url ?? status.defaultUrl ?? '';
  const isOpen = rollout !== null && rollout.state !== 'done';
  const updated = nodes.filter(({ state }) => state === 'current').length;
  const following = channel?.cron === null ? 'reported' : 'installed automatically';
  return {
    kind: 'details',
    title: 'Updates of roboNet',
    entries: [
      [
        'New releases',
        channel === null ? { text: 'not looked for', tone: 'muted' } : { text: following, tone: 'good' },
      ],
      ['Newest release', check?.error == null ? (check?.version ?? null) : { text: check.error, tone: 'warning' }],
      ['Last check', check && { value: check.at, unit: 'time' }],
      ['Update', isOpen ? `${rollout.state}: ${updated} of ${nodes.length} nodes run ${rollout.version}` : null],
    ],
    actions: [
      startUpdateAction(api, undefined, url),
      followAction(url, channel?.cron ?? DEFAULT_CRON, timeZone),
      ...(channel === null ? [] : [unfollowAction]),
      ...(isOpen ? [cancelUpdateAction] : []),
    ],
  };
}

function followAction(url: string, cron: string, timezone: string): Action {
  const choices = [
    { value: cron, label: cron === DEFAULT_CRON ? 'Install it on Sunday at 05:00' : `Install it at ${cron}` },
    { value: 'report', label: 'Only tell me' },
  ];
  return {
    label: 'Keep it up to date',
    submit: 'Save',
    method: 'update.follow',
    input: {},
    fields: [
      { name: 'cron', label: 'When there is a new release', choices },
      { name: 'url', label: 'Address of the releases', value: url, hint: 'One node will contact it regularly.' },
    ],
    async run({ callApproved, values }) {
      const chosen = values['cron'] === 'report' ? null : values['cron'];
      const { description } = await callApproved('update.follow', {
        url: values['url']?.trim(),
        cron: chosen,
        timezone,
      });
      return { message: `The mesh will ${description}.` };
    },
  };
}
