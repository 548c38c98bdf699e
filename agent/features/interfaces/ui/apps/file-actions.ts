/** The buttons of the files and folders in a volume. */
import { hash } from 'node:crypto';
import { basename } from 'node:path/posix';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { editFile } from '#agent/features/deploy/volumes/public/edit-change.ts';
import type { FileEntry } from '#agent/features/deploy/volumes/public/schemas.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Field, StreamedFile, Values } from '#agent/platform/contract/panel.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { editableText, lineEndingOf, withLineEndings } from './editable-text.ts';
import { differencesOf } from './file-differences.ts';

/** The largest file that the page edits. Its text must fit into the request of a dialog. */
const EDITED_BYTES_MAX = 128 * 1024;

/** A volume as it is now, or in a snapshot. */
export interface Source {
  readonly volume: string;
  readonly snapshot: string | undefined;
}

export function fileActions(api: ApiCaller, source: Source, { path, bytes }: FileEntry): readonly Action[] {
  const { volume, snapshot } = source;
  const input = { ...source, path };
  const download: Action = {
    label: 'Download',
    method: 'volumes.read-file',
    input,
    opens: downloadOf({
      name: basename(path),
      // The app may have changed a present file since it was listed.
      size: snapshot === undefined ? undefined : bytes,
      open: (signal) => api.stream('volumes.read-file', input, { signal }),
    }),
  };
  if (snapshot !== undefined) return [download];
  const removal: Action = {
    label: 'Delete',
    method: 'volumes.delete-file',
    input: { volume, path },
    confirm: `Delete ${path}? Only an earlier snapshot or a backup can bring it back.`,
    done: `${path} is deleted.`,
    danger: true,
  };
  return [download, ...(bytes <= EDITED_BYTES_MAX ? [editAction(api, volume, path)] : []), removal];
}

/** `path` is undefined for the volume's top. */
export function folderDownload(api: ApiCaller, source: Source, path: string | undefined): Action {
  const input = { ...source, path };
  const name = `${path === undefined ? source.volume.replace('/', '-') : basename(path)}.tar`;
  const open: StreamedFile['open'] = (signal) => api.stream('volumes.export', input, { signal });
  return { label: 'Download all', method: 'volumes.export', input, opens: downloadOf({ name, size: undefined, open }) };
}

const downloadOf = (download: StreamedFile) => (): { message: string; download: StreamedFile } => ({
  message: `Downloading ${download.name}.`,
  download,
});

function editAction(api: ApiCaller, volume: string, path: string): Action {
  const form = async (): Promise<readonly Field[]> => {
    const { bytes, text } = await readText(api, volume, path);
    return [
      { name: 'text', label: path, kind: 'code', value: text, optional: true },
      { name: 'sha256', label: '', kind: 'hidden', value: hash('sha256', bytes) },
      { name: 'lineEnding', label: '', kind: 'hidden', value: lineEndingOf(bytes) },
    ];
  };
  const inputOf = ({ text = '', sha256 = '', lineEnding = '' }: Values): Parameters<typeof editFile.plan>[0] => ({
    volume,
    path,
    text: withLineEndings(text, lineEnding),
    ifSha256: sha256,
  });
  return changeAction(api, editFile, inputOf, {
    label: 'Edit',
    submit: 'Save',
    subject: `${volume}/${path}`,
    form,
    async show(_plan, { text }) {
      const present = await readText(api, volume, path);
      const edited = text.replaceAll('\r\n', '\n');
      if (edited === present.text) return { steps: [] };
      return { differences: differencesOf(new Map([[path, present.text]]), new Map([[path, edited]])) };
    },
  });
}

async function readText(api: ApiCaller, volume: string, path: string): Promise<{ bytes: Buffer; text: string }> {
  const notEditable = (why: string): Fault =>
    new Fault(ERROR_CODE.invalidCommandLine, `${path} cannot be edited here, because it ${why}.`, {
      next: 'Download it, and upload it again.',
    });
  let bytes = Buffer.alloc(0);
  for await (const piece of api.stream('volumes.read-file', { volume, path })) {
    bytes = Buffer.concat([bytes, piece]);
    if (bytes.length > EDITED_BYTES_MAX) throw notEditable(`is larger than ${formatBytes(EDITED_BYTES_MAX)}`);
  }
  const text = editableText(bytes);
  if (text === undefined) throw notEditable('is not plain text in UTF-8 with one kind of line ending');
  return { bytes, text };
}
