/** The folder in which the root scripts keep their records, and the form in which they receive files. */
import { readTextFile } from '#core/node/read-text-file.ts';
import { type Trial, trial } from '../model/schemas.ts';
import type { Edit } from './backend.ts';

/** The folder of the root scripts' records. It must match the folder in shell/files.sh. */
export const FOLDER = '/var/lib/robonet-network';
const RECORD_BYTES_MAX = 1_048_576;

/** Returns the text of a record in the scripts' folder, or undefined if it is missing or cannot be read. */
export function readRecord(name: string): string | undefined {
  const file = readTextFile(`${FOLDER}/${name}`, RECORD_BYTES_MAX);
  return file.kind === 'problem' ? undefined : file.text;
}

export function lastTrial(): Trial | null {
  const open = readRecord('open/id');
  if (open !== undefined) return { id: open, state: 'open', text: '' };
  const id = readRecord('last/id');
  const [state, ...lines] = readRecord('last/outcome')?.split('\n') ?? [];
  return id === undefined
    ? null
    : { id, state: trial.shape.state.catch('reverted').parse(state), text: lines.join(' ') };
}

/** Encodes the files to write or remove as the input of `put_all` in shell/files.sh. */
export function fileLines(files: Edit['files']): Uint8Array {
  const lines = Object.entries(files).map(([path, text]) => {
    // networkd does not run as root, and its files hold no password.
    const mode = path.endsWith('.network') ? '644' : '600';
    return text === null ? `- - ${path}\n` : `${mode} ${Buffer.from(text).toString('base64')} ${path}\n`;
  });
  return Buffer.from(lines.join(''));
}
