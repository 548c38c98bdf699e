import type { Block, Cell, Panel, PanelRequest } from '#agent/platform/contract/panel.ts';
import type { ObjectInfo } from '#agent/lib/objects/object-info.ts';
import { redundancy, repairState, STATE_WORDS } from './wording.ts';

export const panels: readonly Panel[] = [
  {
    id: 'store',
    title: 'Store',
    load: async ({ api, item = '' }) => {
      if (item === '') return [...(await overview(api)), await folder(api, '')];
      return item.endsWith('/') ? [await folder(api, item)] : [await versions(api, item)];
    },
  },
];

const bytes = (value: number): Cell => ({ value, unit: 'bytes' });
const link = (name: string): Cell => ({ text: name, link: { panel: 'store', item: name } });

function copies(object: Pick<ObjectInfo, 'copies' | 'copiesWanted'>): Cell {
  return {
    text: redundancy(object),
    tone: object.copies === 0 ? 'critical' : object.copies < Math.max(2, object.copiesWanted) ? 'warning' : 'good',
  };
}

async function overview(api: PanelRequest['api']): Promise<Block[]> {
  const status = await api.call('objects.status', {});
  return [
    {
      kind: 'figures',
      figures: [
        { label: 'Objects', value: status.objects },
        { label: 'Size', value: bytes(status.bytes) },
        { label: 'New writes', value: copies({ copies: status.copiesNow, copiesWanted: status.copiesWanted }) },
        { label: 'Below target', value: status.degraded, note: `Repair: ${repairState(status)}` },
        { label: 'Conflicts', value: status.conflicts },
      ],
    },
    {
      kind: 'table',
      title: 'Disks',
      columns: ['Node', 'State', 'Used', 'Free', 'Written today', 'Damaged copies'],
      rows: status.nodes.map(({ name, state, usedBytes, freeBytes, writtenTodayBytes, damaged }) => ({
        cells: [
          { text: name, link: { panel: 'nodes', item: name } },
          { text: STATE_WORDS[state], tone: state === 'ok' ? 'good' : 'warning' },
          ...[usedBytes, freeBytes, writtenTodayBytes].map(bytes),
          damaged,
        ],
      })),
      empty: 'Disks appear after the first write.',
    },
  ];
}

async function folder(api: PanelRequest['api'], prefix: string): Promise<Block> {
  const { objects, folders, next } = await api.call('objects.list', { prefix, delimiter: '/' });
  return {
    kind: 'table',
    title: (prefix || 'Objects') + (next === null ? '' : ` (first ${objects.length + folders.length})`),
    columns: ['Name', 'Size', 'Stored', 'Redundancy'],
    rows: [
      ...folders.map((name) => ({ cells: [link(name), null, null, null] })),
      ...objects.map((object) => ({
        cells: [
          link(object.name),
          bytes(object.size),
          { value: object.storedAt, unit: 'time' } as const,
          copies(object),
        ],
      })),
    ],
    empty: 'Nothing is stored. Add a file with `robonet store put FILE`.',
  };
}

async function versions(api: PanelRequest['api'], name: string): Promise<Block> {
  const all: ObjectInfo[] = [];
  for await (const object of api.stream('objects.versions', { name })) all.push(object);
  return {
    kind: 'table',
    title: `Versions of ${name}`,
    columns: ['Version', 'Size', 'Stored', 'By', 'Redundancy'],
    rows: all.map((object, index) => ({
      cells: [
        { text: object.version, code: true },
        object.deleted ? 'deleted' : bytes(object.size),
        { value: object.storedAt, unit: 'time' },
        object.storedBy,
        copies(object),
      ],
      actions:
        index === 0 || object.deleted
          ? []
          : [{ label: 'Restore', method: 'objects.restore', input: { name, version: object.version } }],
    })),
    empty: 'No versions are retained.',
  };
}
