/** Which speech programs this machine has. Loaded at start-up, so it imports no schemas. */
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

export const MODEL_FOLDER = '/usr/share/pocketsphinx/model/en-us';

export function hasProgram(name: string): boolean {
  return (process.env['PATH'] ?? '').split(delimiter).some((folder) => existsSync(join(folder, name)));
}

export function hasModel(): boolean {
  return existsSync(MODEL_FOLDER);
}

/**
 * Whether this machine can recognise speech. That needs pocketsphinx, its model, and espeak-ng, which supplies the
 * pronunciation of names.
 */
export function hasPocketsphinx(): boolean {
  return hasProgram('pocketsphinx_batch') && hasModel() && hasProgram('espeak-ng');
}
