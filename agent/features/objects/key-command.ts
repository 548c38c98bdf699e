import { clientFor } from '#agent/cli/connection.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { errors } from './engine/errors.ts';
import { patient } from './transfer.ts';

const KEY_FILE_BYTES_MAX = 4_096;

export async function key(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const [client, file] = [clientFor(invocation), invocation.text('import')];
  const secret = file === undefined ? await client.call('objects.key', {}, patient(context)) : readKey(file);
  if (file !== undefined) await client.call('objects.import-key', { secret }, patient(context));
  const text = secret.replaceAll(/.{8}(?!$)/g, '$&-');
  context.output.document('store-key', { key: text });
  context.output.line(file === undefined ? text : 'imported the key; the other verified nodes fetch it from this one');
}

/** Accepts the key with or without its dashes, in either case, on one line or several. */
export function readKey(path: string): string {
  const file = readTextFile(path, KEY_FILE_BYTES_MAX);
  if (file.kind === 'problem') throw new Fault(errors['RN-OBJECT-008'], `cannot read ${path}: ${file.why}`);
  const secret = file.text.replaceAll(/^\s*#.*$|[\s\p{Pd}]/gmu, '').toLowerCase();
  if (!/^[0-9a-f]{64}$/.test(secret)) throw new Fault(errors['RN-OBJECT-008'], `${path} does not hold a recovery key, which has 64 hexadecimal digits`);
  return secret;
}
