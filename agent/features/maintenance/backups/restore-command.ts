/** `store restore --from`. */
import { isDeepStrictEqual } from 'node:util';
import { clientFor } from '#agent/cli/connection.ts';
import type { ObjectInfo } from '#agent/lib/objects/object-info.ts';
import { errors } from '#agent/lib/objects/errors.ts';
import { asFolder } from '#agent/lib/objects/names.ts';
import { counting, finish, finishDryRun, patient, rethrowLocal, transfer } from '#agent/lib/objects/transfer.ts';
import { Fault } from '#core/errors/fault.ts';
import { collectBuffersEarly } from '#core/node/buffer-collection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { isCopyOf, resolve } from './generations.ts';
import { chooseGeneration, openBackup } from './open-backup.ts';
import { retentionChanges, retentionOf } from './retention.ts';
import { attributesOf, restoreBuckets } from './s3-state.ts';
import { unknownVersions } from './unknown-versions.ts';
import { restoreAbsentVolumes } from './volume-restore.ts';

export async function restoreBackup(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output } = context;
  const client = clientFor(invocation);
  const options = patient(context);
  const only = invocation.argument(0) ?? '';
  const folder = await openBackup(invocation.text('from') ?? '', invocation, context);
  const { generation, skipped } = await chooseGeneration(
    folder,
    invocation.number('generation'),
    invocation.number('asOf'),
  ).catch(rethrowLocal);
  const present = await folder
    .present(generation.fallbacks.length === 0 && generation.isFinished ? [] : generation.entries)
    .catch(rethrowLocal);
  const entries = resolve(generation, ({ version }) => present.has(version)).filter(
    ({ name }) => name === only || name.startsWith(asFolder(only)),
  );
  const listedBuckets = (generation.buckets ?? []).filter(
    ({ name }) => only === '' || asFolder(name) === asFolder(only),
  );
  if (entries.length + listedBuckets.length === 0 && only !== '')
    throw new Fault(errors['RN-OBJECT-001'], `generation ${generation.number} of the backup has no object "${only}"`, {
      next: `Check the name, or choose an earlier --generation from \`robonet store backups ${folder.path}\`.`,
    });
  const fallbacks = new Set(generation.fallbacks);
  output.note(`restoring generation ${generation.number}${generation.isFinished ? '' : ', whose run was interrupted'}`);
  for (const entry of entries)
    if (fallbacks.has(entry))
      output.note(printable(`${entry.name}: its last change is not in the backup; using the version before`));
  const isDryRun = invocation.flag('dryRun');
  const onlyMissing = invocation.flag('missing');
  const unknown = onlyMissing ? await unknownVersions(client, entries, context) : undefined;
  const would: string[] = [];
  collectBuffersEarly();
  const report = await transfer(context, entries, false, async (entry, advance) => {
    const { name, version, etag, attributes } = entry;
    const stored = await client.call('objects.stat', { name }, options);
    // The order of version ids depends on clocks, so it decides only if the store has no record of the backup's version.
    if (onlyMissing && stored !== null && (unknown?.has(version) === false || stored.version >= version)) {
      if (stored.copies > 0) return undefined;
      if (stored.version !== version)
        throw new Fault(
          errors['RN-OBJECT-008'],
          'it has a newer version on nodes that are offline; start them, or restore it by name without --missing',
        );
    }
    if (!generation.isFinished && !present.has(version) && !fallbacks.has(entry))
      throw new Fault(errors['RN-OBJECT-008'], 'the backup was interrupted before it was copied');
    const hasAttributes = async (object: ObjectInfo): Promise<boolean> =>
      attributes === undefined ||
      isDeepStrictEqual((await attributesOf(client, [object], context)).get(object.version), attributes);
    // An object without a reachable copy is restored although the index lists it.
    const isCurrent = stored !== null && stored.copies > 0 && isCopyOf(entry, stored) && (await hasAttributes(stored));
    if (isCurrent || isDryRun) {
      for await (const piece of folder.read(entry)) advance(piece.length);
      if (!isCurrent) would.push(`restore ${name}`);
      return undefined;
    }
    // The ETag of an object that was stored in parts changes, so a second run needs the origin to recognise it.
    const metadata = etag.includes('-') ? { ...entry.metadata, 'restored-from': version } : entry.metadata;
    return client.call(
      'objects.put',
      { name, metadata, attributes, acceptRisk: invocation.flag('acceptRisk') },
      { ...options, body: counting(folder.read(entry), advance) },
    );
  });
  const verified = [...report.done.map(({ name }) => name), ...(onlyMissing ? [] : report.unchanged)];
  report.failed.push(
    ...skipped.map(({ number, why }) => ({
      name: `generation ${number}`,
      error: `${why}; generation ${generation.number} was used instead`,
    })),
  );
  const buckets = await restoreBuckets(client, listedBuckets, isDryRun, context);
  report.failed.push(...buckets.failed);
  would.push(...buckets.restored.map((name) => `restore bucket ${name}`));
  const asOf = invocation.number('generation') === undefined ? invocation.number('asOf') : (generation.time ?? 0);
  const volumes =
    only === '' ? await restoreAbsentVolumes(invocation, context, folder, asOf) : { restored: [], failed: [] };
  report.failed.push(...volumes.failed);
  if (volumes.restored.length > 0) report.volumes = volumes.restored;
  would.push(...volumes.restored.map((name) => `restore volume ${name}`));
  for (const text of retentionChanges(generation.retention, await retentionOf(client, context), only))
    output.note(printable(text));
  if (isDryRun) {
    const checked = onlyMissing
      ? 'no object is missing. The backup was not read; leave out --missing to verify it'
      : `${only === '' ? `generation ${generation.number}` : `"${only}" in the backup`} is intact, and the store has all of its objects`;
    if (would.length + report.failed.length === 0) output.note(printable(`Nothing to restore: ${checked}.`));
    return finishDryRun(context, would, 'restore', report.failed);
  }
  if (!generation.isFinished && report.failed.length > 0)
    output.note(
      printable(
        `For a complete generation, choose one from \`robonet store backups ${folder.path}\` with --generation.`,
      ),
    );
  for (const name of verified.sort()) output.line(printable(`verified: ${name}`));
  for (const name of buckets.restored) output.line(printable(`restored bucket ${name}, without public access`));
  return finish(context, report, 'restored');
}
