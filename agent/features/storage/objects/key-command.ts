import { clientFor } from '#agent/cli/connection.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { errors } from './engine/errors.ts';
import { patient } from './transfer.ts';

const KEY_FILE_BYTES_MAX = 65_536;
/** A comment to earlier releases, and to a restore from a backup, which needs only the first key. */
const DATA_KEY_LABEL = '# data key:';

export async function key(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const file = invocation.text('import');
  const secret = file === undefined ? await client.call('objects.key', {}, patient(context)) : readKey(file);
  // An older agent has no data keys, and knows neither the method nor the field.
  const none = (error: unknown): string[] | Promise<never> =>
    isFault(error, 'RN-AGENT-008') ? [] : Promise.reject(error as Error);
  const dataKeys =
    file === undefined ? await client.call('objects.data-keys', {}, patient(context)).catch(none) : readDataKeys(file);
  if (file !== undefined)
    await client.call('objects.import-key', { secret, ...(dataKeys.length > 0 && { dataKeys }) }, patient(context));
  context.output.document('store-key', { key: grouped(secret), dataKeys: dataKeys.map(grouped) });
  if (file === undefined)
    context.output.line(grouped(secret), ...dataKeys.map((each) => `${DATA_KEY_LABEL} ${grouped(each)}`));
  else context.output.line('imported the key; the other verified nodes fetch it from this one');
}

/** Accepts the key with or without its dashes, in either case, on one line or several. */
export function readKey(path: string): string {
  return parseKey(readText(path).replaceAll(/^\s*#.*$/gmu, ''), path);
}

function readDataKeys(path: string): string[] {
  return Array.from(readText(path).matchAll(/^\s*#\s*data key:(.*)$/gimu), ([, text = '']) => parseKey(text, path));
}

function readText(path: string): string {
  const file = readTextFile(path, KEY_FILE_BYTES_MAX);
  if (file.kind === 'problem') throw new Fault(errors['RN-OBJECT-008'], `cannot read ${path}: ${file.why}`);
  return file.text;
}

function parseKey(text: string, path: string): string {
  const secret = text.replaceAll(/[\s\p{Pd}]/gu, '').toLowerCase();
  if (!/^[0-9a-f]{64}$/.test(secret))
    throw new Fault(errors['RN-OBJECT-008'], `${path} does not hold a recovery key, which has 64 hexadecimal digits`);
  return secret;
}

function grouped(secret: string): string {
  return secret.replaceAll(/.{8}(?!$)/g, '$&-');
}
