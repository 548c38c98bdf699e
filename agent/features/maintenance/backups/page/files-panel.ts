/** The files of a backup on the web page. The link's query is the chosen time. */
import { posix } from 'node:path';
import type { Action, Block, Panel, Row } from '#agent/platform/contract/panel.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { MINUTE } from '#core/time/time.ts';
import { dateOfRun } from '../model/newest-copy.ts';
import type { FileListing } from '../model/schemas.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';

const PANEL = 'backup-files';
const CACHE_MS = 10 * MINUTE;

/**
 * The most recent listing, cached because an open page reloads every few seconds, and a provider bills each request.
 */
let last: { readonly key: string; readonly at: number; readonly listing: FileListing } | undefined;

export const filesPanel: Panel = {
  id: PANEL,
  title: 'Files in the backup',
  parent: 'backups',
  async load({ api, item: path = '', query, formatDate }): Promise<Block[]> {
    const asOf = /^\d+$/.test(query) ? Number(query) : undefined;
    const runs = (await api.call('backups.list', {})).map(({ lastGood }) =>
      lastGood === null ? undefined : dateOfRun(lastGood),
    );
    if (runs.every((run) => run === undefined))
      return [{ kind: 'table', title: 'Files', columns: ['Name'], rows: [], empty: 'No backup has finished yet.' }];
    const key = JSON.stringify([path, asOf, runs]);
    const at = systemClock.mono();
    // The cache serves every browser, so each caller's rights are checked first.
    await api.call('backups.may-browse', { path });
    if (last?.key !== key || at - last.at > CACHE_MS)
      last = { key, at, listing: await api.call('backups.files', { path, asOf }) };
    const { time, times, entries, more, type: ownType } = last.listing;

    const rows = entries.map(({ name, type, bytes, modifiedAt }): Row => {
      const item = ownType === 'folder' ? posix.join(path, name) : path;
      return {
        cells: [
          type === 'folder' ? { text: `${name}/`, link: { panel: PANEL, item, query } } : name,
          type === 'file' || bytes > 0 ? { value: bytes, unit: 'bytes' } : null,
          { value: modifiedAt, unit: 'date' },
        ],
        actions:
          type === 'file' || type === 'folder' ? [download(api, item, time, type === 'file' ? bytes : undefined)] : [],
      };
    });
    const dates = [...new Map(times.map((each) => [formatDate(each), each]))].reverse().map(([text, each]): Row => ({
      cells: [each === time ? `${text} (shown)` : { text, link: { panel: PANEL, item: path, query: String(each) } }],
    }));
    const hasLaterRun =
      time === times.at(-1) && runs.some((run = 0) => formatDate(run) !== formatDate(time) && run > time);
    const notes = [
      ...(hasLaterRun ? ['No later backup has a newer copy of these files.'] : []),
      ...(more > 0 ? [`${more} more are not listed. A download of the folder has them all.`] : []),
    ];
    const up = { label: 'Up', panel: PANEL, item: path.replace(/\/?[^/]*$/, ''), query };
    return [
      { kind: 'toolbar', links: path === '' ? [] : [up] },
      {
        kind: 'table',
        title: `Backup of ${formatDate(time)}${times.some((each) => each > time) ? ', not the newest' : ''}`,
        columns: ['Name', 'Size', 'Changed'],
        rows,
        ...(notes.length > 0 && { note: notes.join(' ') }),
        empty: 'This folder was empty.',
      },
      { kind: 'table', title: 'Dates', columns: ['Backup'], rows: dates, pageRows: 10, empty: '' },
    ];
  },
};

/** Returns the Download button for a path. A path without a size is a folder, which is downloaded as a tar archive. */
function download(api: ApiCaller, path: string, asOf: number, size: number | undefined): Action {
  const name = posix.basename(path) + (size === undefined ? '.tar' : '');
  const input = { path, asOf };
  return {
    label: 'Download',
    method: 'backups.fetch',
    input,
    opens: () => ({
      message: `Downloading ${name}.`,
      download: { name, size, open: (signal: AbortSignal) => api.stream('backups.fetch', input, { signal }) },
    }),
  };
}
