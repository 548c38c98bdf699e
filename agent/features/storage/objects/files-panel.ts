/** Stored files on the web page. */
import type { ObjectInfo } from './public/object-info.ts';
import type { Action, Block, Cell, LabelledLink, Panel, PanelRequest, Row } from '#agent/platform/contract/panel.ts';
import { redundancy } from './public/wording.ts';

const DELETED_MAX = 1_000;
const PARTIAL_NOTE = 'This folder is too large to list at once. Filtering and sorting cover only this part.';

export const filesPanel: Panel = {
  id: 'files',
  title: 'Files',
  summary: 'What you upload to the mesh yourself. The data of apps is in their volumes instead.',
  async load(request) {
    const { item = '' } = request;
    return item === '' || item.endsWith('/') ? folderPage(request, item) : filePage(request, item);
  },
};

export const deletedPanel: Panel = {
  id: 'deleted',
  title: 'Deleted files',
  parent: 'files',
  async load({ api, item = '' }) {
    const rows: Row[] = [];
    let previous: string | undefined;
    for await (const { name, deleted, storedAt, author } of api.stream('objects.versions', {
      name: item,
      isPrefix: true,
    })) {
      const isLatest = name !== previous;
      previous = name;
      if (!isLatest || !deleted) continue;
      rows.push({
        cells: [link(name, item), { value: storedAt, unit: 'time' }, author ?? null],
        actions: [{ label: 'Undelete', method: 'objects.restore', input: { name }, done: `${name} is back.` }],
      });
      if (rows.length === DELETED_MAX) break;
    }
    const title = rows.length === DELETED_MAX ? `The first ${DELETED_MAX}` : 'Kept for now';
    return [{ kind: 'table', title, columns: ['Name', 'Deleted', 'By'], rows, empty: 'No deleted file is kept.' }];
  },
};

const link = (name: string, folder: string): Cell => ({
  text: name.slice(folder.length) || name,
  link: { panel: 'files', item: name },
});

export function copiesCell(object: Pick<ObjectInfo, 'copies' | 'copiesWanted'>): Cell {
  return {
    text: redundancy(object),
    tone: object.copies === 0 ? 'critical' : object.copies < Math.max(2, object.copiesWanted) ? 'warning' : 'good',
  };
}

function upLinks(name: string): readonly LabelledLink[] {
  const above = name.replace(/[^/]*\/?$/, '');
  return above === '' ? [] : [{ label: `Up to ${above}`, panel: 'files', item: above }];
}

function download({ name, version }: ObjectInfo): Action {
  const result = { message: `Downloading ${name}.`, download: { name, version } };
  return { label: 'Download', method: 'objects.get', input: { name, version }, opens: () => result };
}

function newFolder(prefix: string): Action {
  return {
    label: 'New folder',
    submit: 'Open',
    method: 'objects.put',
    input: { name: prefix },
    fields: [{ name: 'name', label: 'Name' }],
    opens: ({ name = '' }) => {
      const path = name
        .split('/')
        .map((part) => part.trim())
        .filter(Boolean)
        .map((part) => `${part}/`)
        .join('');
      return { message: 'Upload a file to keep this folder.', link: { panel: 'files', item: prefix + path } };
    },
  };
}

async function folderPage({ api, query: after }: PanelRequest, prefix: string): Promise<readonly Block[]> {
  const { objects, folders, next } = await api.call('objects.list', { prefix, after, delimiter: '/' });
  const files = objects.map((object): Row => ({
    cells: [
      link(object.name, prefix),
      { value: object.size, unit: 'bytes' },
      { value: object.storedAt, unit: 'time' },
      copiesCell(object),
    ],
    actions: [
      download(object),
      {
        label: 'Delete',
        method: 'objects.remove',
        input: { name: object.name },
        confirm: `Delete ${object.name}? It stays under Deleted files for as long as old versions are kept.`,
        done: `${object.name} is deleted.`,
        danger: true,
      },
    ],
  }));
  const isComplete = next === null && after === '';
  const links = [
    ...upLinks(prefix),
    { label: 'Deleted files', panel: 'deleted', item: prefix },
    ...(after === '' ? [] : [{ label: 'First files', panel: 'files', item: prefix }]),
    ...(next === null ? [] : [{ label: 'Further files', panel: 'files', item: prefix, query: next }]),
  ];
  return [
    { kind: 'toolbar', upload: prefix, actions: [newFolder(prefix)], links },
    {
      kind: 'table',
      ...(isComplete ? { title: 'In this folder' } : { title: 'Part of this folder', note: PARTIAL_NOTE }),
      columns: ['Name', 'Size', 'Changed', 'Copies'],
      rows: [...folders.map((name) => ({ cells: [link(name, prefix)] })), ...files],
      empty: 'No files here yet.',
    },
  ];
}

async function filePage({ api, formatDate }: PanelRequest, name: string): Promise<readonly Block[]> {
  const versions = await Array.fromAsync(api.stream('objects.versions', { name }));
  const rows = versions.map((object, index): Row => {
    const stored: Cell = { value: object.storedAt, unit: 'date' };
    const by = object.author ?? object.storedBy;
    if (object.deleted) return { cells: [stored, 'deleted', by] };
    const restore: Action = {
      label: 'Restore',
      method: 'objects.restore',
      input: { name, version: object.version },
      confirm: `Return ${name} to ${formatDate(object.storedAt)}? The current version is kept.`,
    };
    return {
      cells: [stored, { value: object.size, unit: 'bytes' }, by, copiesCell(object)],
      actions: [download(object), ...(index === 0 ? [] : [restore])],
    };
  });
  return [
    { kind: 'toolbar', links: upLinks(name) },
    {
      kind: 'table',
      title: 'Versions',
      columns: ['Stored', 'Size', 'By', 'Copies'],
      rows,
      empty: 'No version is kept.',
    },
  ];
}
