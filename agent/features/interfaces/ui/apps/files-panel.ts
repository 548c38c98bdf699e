/** The files of an app's volumes, as they are now or in a snapshot. The route's section is the snapshot. */
import { basename } from 'node:path/posix';
import { volumePathOf } from '#agent/features/deploy/services/public/volume-names.ts';
import { FILES_PANEL, filesLink } from '#agent/features/deploy/volumes/public/file-pages.ts';
import { serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import type { FileEntry, VolumeView } from '#agent/features/deploy/volumes/public/schemas.ts';
import { parseSnapshot } from '#agent/features/deploy/volumes/public/snapshot-id.ts';
import type { Block, LabelledLink, Panel, PanelRequest, Row, Table } from '#agent/platform/contract/panel.ts';
import { START_PANEL } from '../panels/protocol.ts';
import { fileActions, folderDownload, type Source } from './file-actions.ts';

/** The most entries of a folder that are listed at once. */
const ENTRIES_MAX = 1_000;
const PARTIAL_NOTE = 'This folder is too large to list at once. Filtering and sorting cover only this part.';
const collator = new Intl.Collator('en', { numeric: true });

export const appFilesPanel: Panel = {
  id: FILES_PANEL,
  title: 'App files',
  summary: 'The files that apps keep in their volumes.',
  parent: START_PANEL,
  method: 'volumes.files',
  async load(request) {
    const { api, item = '', section: snapshot } = request;
    const [service = '', name, ...folders] = item.split('/').filter(Boolean);
    const all = await api.call('volumes.list', {});
    const ofService = all.filter((volume) => service === '' || volume.service === service);
    const volumes = ofService.filter(({ kind }) => snapshot === undefined || kind !== 'local');
    const isOnlyOne = service !== '' && volumes.length === 1;
    const chosen = volumes.find((volume) => (name === undefined ? isOnlyOne : volume.name === name));
    if (chosen === undefined) return [volumeList(volumes, snapshot)];
    return folderPage(request, chosen, folders);
  },
};

function volumeList(volumes: readonly VolumeView[], snapshot: string | undefined): Table {
  const rows = volumes.map(({ service, name }): Row => {
    const link = filesLink(`${service}/${name}`, snapshot);
    return { cells: [{ text: volumePathOf(name) ?? name, link }, service] };
  });
  return { kind: 'table', title: 'Volumes', columns: ['Volume', 'App'], rows, empty: 'There is no such volume.' };
}

async function folderPage(
  request: PanelRequest,
  view: VolumeView,
  folders: readonly string[],
): Promise<readonly Block[]> {
  const { api, section: snapshot, query } = request;
  const source = { volume: `${view.service}/${view.name}`, snapshot };
  const path = folders.join('/') || undefined;
  const linkTo = (below: readonly string[]): ReturnType<typeof filesLink> =>
    filesLink([source.volume, ...below].join('/'), snapshot);
  const skipped = Math.max(0, Number.parseInt(query, 10) || 0);
  const { entries, hasMore } = await listFolder(request, source, path, skipped);
  const rows = entries.map((entry): Row => {
    const name = basename(entry.path);
    const changed = { value: entry.modifiedAt, unit: 'date' } as const;
    if (entry.type === 'folder') return { cells: [{ text: `${name}/`, link: linkTo([entry.path]) }, null, changed] };
    if (entry.type !== 'file') return { cells: [name, entry.type === 'link' ? 'a link' : 'a special file', changed] };
    return { cells: [name, { value: entry.bytes, unit: 'bytes' }, changed], actions: fileActions(api, source, entry) };
  });
  const app = serviceOfSet(view.service);
  const further = String(skipped + entries.length);
  const links: readonly LabelledLink[] = [
    path === undefined
      ? { label: `Data of ${app}`, panel: START_PANEL, item: app, section: 'data' }
      : { label: 'Up', ...linkTo(folders.slice(0, -1)) },
    ...(skipped === 0 ? [] : [{ label: 'First files', ...linkTo(folders) }]),
    ...(hasMore ? [{ label: 'Further files', ...linkTo(folders), query: further }] : []),
  ];
  // A folder is packed from a snapshot, which a local volume lacks.
  const canPack = path === undefined || view.kind !== 'local';
  const prefix = path === undefined ? '' : `${path}/`;
  return [
    {
      kind: 'toolbar',
      volumeUpload: snapshot === undefined ? { volume: source.volume, prefix } : undefined,
      links,
      actions: canPack ? [folderDownload(api, source, path)] : [],
    },
    {
      kind: 'table',
      title: titleOf(request),
      ...((hasMore || skipped > 0) && { note: PARTIAL_NOTE }),
      columns: ['Name', 'Size', 'Changed'],
      rows,
      empty: 'This folder is empty.',
    },
  ];
}

function titleOf({ section: snapshot, formatDate }: PanelRequest): string {
  if (snapshot === undefined) return 'Present files';
  const { at, label } = parseSnapshot(snapshot);
  return label === 'unreplicated' ? `Files that were set aside ${formatDate(at)}` : `Files as of ${formatDate(at)}`;
}

/** Returns a part of a folder's entries, with the folders first. The parts follow the order on the disk. */
async function listFolder(
  { api }: PanelRequest,
  source: Source,
  path: string | undefined,
  skipped: number,
): Promise<{ readonly entries: readonly FileEntry[]; readonly hasMore: boolean }> {
  const entries: FileEntry[] = [];
  let count = 0;
  let hasMore = false;
  for await (const entry of api.stream('volumes.files', { ...source, path })) {
    const isFolderItself = entry.type === 'folder' && entry.path === (path ?? '');
    if (isFolderItself) continue;
    count += 1;
    hasMore = entries.length === ENTRIES_MAX;
    if (hasMore) break;
    if (count > skipped) entries.push(entry);
  }
  const rank = ({ type }: FileEntry): number => (type === 'folder' ? 0 : 1);
  entries.sort((a, b) => rank(a) - rank(b) || collator.compare(a.path, b.path));
  return { entries, hasMore };
}
