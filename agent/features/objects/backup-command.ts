/** `store backup`, `restore --from` and `key`. */
import { readdir } from 'node:fs/promises';
import { clientFor } from '#agent/cli/connection.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import { collectBuffersEarly } from '#core/node/buffer-collection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { printable } from '#core/terminal/table.ts';
import { errors } from './engine/errors.ts';
import { StoreKey } from './engine/store-key.ts';
import { counted } from './wording.ts';
import { BackupFolder, backupKeyId } from './backup-folder.ts';
import { asFolder, objectsUnder } from './names.ts';
import { type Advance, finish, patient, rethrowLocal, transfer } from './transfer.ts';

const KEY_FILE_BYTES_MAX = 4_096;

export async function key(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const [client, file] = [clientFor(invocation), invocation.text('import')];
  const secret = file === undefined ? await client.call('objects.key', {}, patient(context)) : readKey(file);
  if (file !== undefined) await client.call('objects.import-key', { secret }, patient(context));
  const text = secret.replaceAll(/.{8}(?!$)/g, '$&-');
  context.output.document('store-key', { key: text });
  context.output.line(file === undefined ? text : 'imported the key; the other verified nodes fetch it from this one');
}

export async function backup(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output, signal } = context;
  const [client, path] = [clientFor(invocation), invocation.argument(0) ?? ''];
  const storeKey = new StoreKey(Buffer.from(await client.call('objects.key', {}, patient(context)), 'hex'));
  const keyId = await backupKeyId(path).catch(rethrowLocal);
  const isUsed = keyId === undefined ? (await readdir(path).catch(() => [])).some((name) => name !== 'lost+found') : keyId !== storeKey.id;
  if (isUsed)
    throw new Fault(errors['RN-OBJECT-008'], `${path} ${keyId === undefined ? 'is not empty' : 'holds the backup of another store'}`, {
      next: 'Choose a new folder.',
    });
  const folder = new BackupFolder(path, storeKey);
  const objects = await Array.fromAsync(objectsUnder(client, '', signal));
  const isDryRun = invocation.flag('dryRun');
  if (!isDryRun) await folder.create().catch(rethrowLocal);
  collectBuffersEarly();
  const report = await transfer(context, objects, false, async (object, advance) => {
    if (await folder.has(object)) return undefined;
    if (!isDryRun) await folder.write(object, counting(client.stream('objects.get', { name: object.name, version: object.version }, { signal }), advance));
    return object;
  });
  if (isDryRun) return sayWould(context, `copy ${report.done.length} of ${counted(objects.length, 'object')} to ${path}`);
  // An object that could not be read keeps its earlier backup.
  const failed = new Set(report.failed.map(({ name }) => name));
  const earlier = new Map((failed.size === 0 ? [] : await folder.readIndex().catch(() => [])).map((entry) => [entry.name, entry]));
  await folder.writeIndex(objects.map((object) => (failed.has(object.name) ? earlier.get(object.name) : undefined) ?? object)).catch(rethrowLocal);
  const code = finish(context, report, 'backed up', ` to ${path}`);
  if (keyId === undefined) output.note('the backup is encrypted: save the output of `robonet store key` somewhere else, or it is useless without this mesh');
  return code;
}

export async function restoreBackup(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output } = context;
  const [client, options] = [clientFor(invocation), patient(context)];
  const [path = '', keyFile, only = ''] = [invocation.text('from'), invocation.text('keyFile'), invocation.argument(0)];
  const keyId = await backupKeyId(path).catch(rethrowLocal);
  if (keyId === undefined) throw new Fault(errors['RN-OBJECT-008'], `${path} holds no backup`);
  const storeKey = new StoreKey(Buffer.from(keyFile === undefined ? await client.call('objects.key', {}, options) : readKey(keyFile), 'hex'));
  if (storeKey.id !== keyId)
    throw new Fault(errors['RN-OBJECT-008'], keyFile === undefined ? 'the backup is from another mesh' : `${keyFile} is not the key of this backup`, {
      next: 'Add --key-file FILE with what `robonet store key` printed on the mesh that made it.',
    });
  const folder = new BackupFolder(path, storeKey);
  const entries = (await folder.readIndex().catch(rethrowLocal)).filter(({ name }) => name === only || name.startsWith(asFolder(only)));
  if (entries.length === 0 && only !== '') throw new Fault(errors['RN-OBJECT-001'], `the backup has no object "${only}"`, { next: 'Check the name.' });
  const isDryRun = invocation.flag('dryRun');
  const would: string[] = [];
  collectBuffersEarly();
  const report = await transfer(context, entries, false, async (entry, advance) => {
    const { name, version, etag } = entry;
    const stored = await client.call('objects.stat', { name }, options);
    const isStored = stored?.etag === etag || stored?.metadata['restored-from'] === version;
    if (isStored || isDryRun) {
      for await (const piece of folder.read(entry)) advance(piece.length);
      if (!isStored) would.push(`restore ${name}`);
      return undefined;
    }
    // The ETag of an object that was stored in parts changes, so a second run needs the origin to recognise it.
    const metadata = etag.includes('-') ? { ...entry.metadata, 'restored-from': version } : entry.metadata;
    return client.call(
      'objects.put',
      { name, metadata, acceptRisk: invocation.flag('acceptRisk') },
      { ...options, body: counting(folder.read(entry), advance) },
    );
  });
  if (isDryRun) {
    sayWould(context, ...would, ...report.failed.map(({ name, error }) => `fail to restore ${name}: ${error}`));
    if (would.length + report.failed.length === 0) output.note('Nothing to restore: the backup is intact, and the store has all of its objects.');
    return report.failed.length > 0 ? EXIT.partlyFailed : EXIT.ok;
  }
  output.line(
    [...report.done.map(({ name }) => name), ...report.unchanged]
      .map((name) => printable(`verified: ${name}`))
      .sort()
      .join('\n'),
  );
  return finish(context, report, 'restored');
}

/** Accepts the key with or without its dashes, in either case, on one line or several. */
function readKey(path: string): string {
  const file = readTextFile(path, KEY_FILE_BYTES_MAX);
  if (file.kind === 'problem') throw new Fault(errors['RN-OBJECT-008'], `cannot read ${path}: ${file.why}`);
  const secret = file.text.replaceAll(/^\s*#.*$|[\s\p{Pd}]/gmu, '').toLowerCase();
  if (!/^[0-9a-f]{64}$/.test(secret)) throw new Fault(errors['RN-OBJECT-008'], `${path} does not hold a recovery key, which has 64 hexadecimal digits`);
  return secret;
}

async function* counting(pieces: AsyncIterable<Uint8Array>, advance: Advance): AsyncGenerator<Uint8Array> {
  for await (const piece of pieces) {
    advance(piece.length);
    yield piece;
  }
}
