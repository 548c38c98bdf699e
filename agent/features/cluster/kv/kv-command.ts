import { createReadStream } from 'node:fs';
import { addAbortSignal } from 'node:stream';
import { clientFor } from '#agent/cli/connection.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { STORE_LIMITS } from '#mesh/store/limits.ts';
import { STORE_ERRORS } from '#mesh/store/types.ts';
import { putKey } from './changes.ts';
import { preview, toJsonValue } from './values.ts';

/**
 * The timeout of the kv calls. It is longer than the store waits for a leader, so that the store's own error arrives
 * first.
 */
const timeoutMs = 90_000;

export async function put(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const input = {
    key: invocation.argument(0) ?? '',
    ...toJsonValue(await readValue(invocation, context.signal)),
    ifRevision: invocation.number('ifRevision'),
    ttlMs: invocation.number('ttl'),
  };
  return runChange(putKey, input, invocation, context, { document: 'kv-put' });
}

export async function get(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const entry = await clientFor(invocation).call(
    'kv.get',
    { key: invocation.argument(0) ?? '', local: invocation.flag('local') },
    { signal, timeoutMs },
  );
  output.document('kv-entry', entry);
  // A pipe gets the exact bytes. A terminal must not obey control characters that another node wrote.
  if (!output.interactive) output.passOn('stdout', Buffer.from(entry.value, entry.encoding));
  else if (entry.encoding === 'base64') output.line(`${preview(entry)}; redirect the output to save it`);
  else
    output.line(
      entry.value
        .replaceAll('\r\n', '\n')
        .replace(/\n$/, '')
        .replaceAll(/[^\n\t]+/g, printable),
    );
}

export async function list(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const [prefix = ''] = invocation.arguments;
  const listing = await clientFor(invocation).call(
    'kv.list',
    { prefix, local: invocation.flag('local') },
    { signal, timeoutMs },
  );
  const { entries } = listing;
  if (output.json) output.document('kv-list', listing);
  else if (entries.length === 0)
    output.note(prefix === '' ? 'no keys; add one with `robonet kv put KEY VALUE`' : `no keys begin with "${prefix}"`);
  else if (invocation.flag('keysOnly')) output.line(entries.map(({ key }) => key).join('\n'));
  else {
    const rows = entries.map((entry) => [printable(entry.key), String(entry.revision), preview(entry)]);
    output.table(['KEY', { heading: 'REVISION', align: 'right' }, 'VALUE'], rows);
  }
}

export async function watch(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  let left = invocation.number('count') ?? Number.POSITIVE_INFINITY;
  for await (const change of clientFor(invocation).stream(
    'kv.watch',
    { prefix: invocation.argument(0) ?? '', after: invocation.number('after') },
    { signal },
  )) {
    const { key, revision, entry } = change;
    output.document('kv-change', change);
    output.line(printable(entry === null ? `${revision} delete ${key}` : `${revision} put ${key} ${preview(entry)}`));
    left -= 1;
    if (left > 0) continue;
    if (change.hasMore === true)
      output.note(`revision ${revision} has more changes; resume with --after ${revision - 1}`);
    return;
  }
}

async function readValue(invocation: Invocation, signal: AbortSignal): Promise<Uint8Array> {
  const text = invocation.argument(1);
  const file = invocation.text('file');
  const next = 'Pass the value in one way: as an argument, with --file, or through a pipe.';
  if (text !== undefined && file !== undefined)
    throw new Fault(STORE_ERRORS.invalid, 'both a value and --file were given', { next });
  if (text !== undefined) return Buffer.from(text);
  if (file === undefined && process.stdin.isTTY)
    throw new Fault(STORE_ERRORS.invalid, 'the value is missing', { next });
  const source = file ?? 'standard input';
  let value = Buffer.alloc(0);
  try {
    for await (const chunk of addAbortSignal(signal, file === undefined ? process.stdin : createReadStream(file))) {
      value = Buffer.concat([value, chunk as Buffer]);
      if (value.length > STORE_LIMITS.valueBytesMax) break;
    }
  } catch (error) {
    signal.throwIfAborted();
    throw new Fault(STORE_ERRORS.invalid, `${source} cannot be read: ${messageOf(error)}`, {
      cause: error,
      next: 'Check the path and its permissions.',
    });
  }
  if (value.length > STORE_LIMITS.valueBytesMax)
    throw new Fault(
      STORE_ERRORS.tooLarge,
      `${source} has more than ${STORE_LIMITS.valueBytesMax} bytes, the limit for a value`,
    );
  return value;
}
