/** Restores the objects and buckets of one generation. */
import { isDeepStrictEqual } from 'node:util';
import type { AgentClient } from '#agent/api/client.ts';
import type { ObjectInfo } from '#agent/features/storage/objects/public/object-info.ts';
import { errors } from '#agent/features/storage/objects/public/errors.ts';
import { asFolder } from '#agent/features/storage/objects/public/names.ts';
import {
  counting,
  patient,
  rethrowLocal,
  transfer,
  type TransferReport,
} from '#agent/features/storage/objects/public/transfer.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { printable } from '#core/terminal/table.ts';
import { isCopyOf, resolve } from '../model/generations.ts';
import type { BackupFolder } from '../format/backup-folder.ts';
import type { Chosen } from '../format/choose-generation.ts';
import { retentionChanges, retentionOf } from '../objects/retention.ts';
import { attributesOf, restoreBuckets } from '../objects/s3-state.ts';
import { unknownVersions } from '../objects/unknown-versions.ts';

interface ObjectOptions {
  /** The stored file or folder to restore. Empty for all. */
  readonly files: string;
  readonly onlyMissing: boolean;
  readonly acceptRisk: boolean;
  readonly isDryRun: boolean;
}

export async function restoreObjects(
  client: AgentClient,
  folder: BackupFolder,
  { generation, skipped }: Chosen,
  { files: only, onlyMissing, acceptRisk, isDryRun }: ObjectOptions,
  context: WorkContext,
): Promise<{ readonly report: TransferReport; readonly would: readonly string[] }> {
  const { output } = context;
  const options = patient(context);
  const present = await folder.data
    .present(generation.fallbacks.length === 0 && generation.isFinished ? [] : generation.entries)
    .catch(rethrowLocal);
  const entries = resolve(generation, ({ version }) => present.has(version)).filter(
    ({ name }) => name === only || name.startsWith(asFolder(only)),
  );
  const listedBuckets = (generation.buckets ?? []).filter(
    ({ name }) => only === '' || asFolder(name) === asFolder(only),
  );
  if (entries.length + listedBuckets.length === 0 && only !== '')
    throw new Fault(
      errors.storedFileNotFound,
      `generation ${generation.number} of the backup has no object "${only}"`,
      {
        next: inTerminal(
          `Check the name, or choose an earlier --generation from \`robonet backup list ${folder.path}\`.`,
        ),
      },
    );
  const fallbacks = new Set(generation.fallbacks);
  output.note(`restoring generation ${generation.number}${generation.isFinished ? '' : ', whose run was interrupted'}`);
  for (const entry of entries)
    if (fallbacks.has(entry))
      output.note(printable(`${entry.name}: its last change is not in the backup; using the version before`));
  const unknown = onlyMissing ? await unknownVersions(client, entries, context) : undefined;
  const would: string[] = [];
  const report = await transfer(context, entries, false, async (entry, advance) => {
    const { name, version, etag, attributes } = entry;
    const stored = await client.call('objects.stat', { name }, options);
    // The order of version ids depends on clocks, so it decides only if the store has no record of the backup's version.
    if (onlyMissing && stored !== null && (unknown?.has(version) === false || stored.version >= version)) {
      if (stored.copies > 0) return undefined;
      if (stored.version !== version)
        throw new Fault(
          errors.fileStoreBackupUnusable,
          'it has a newer version on nodes that are offline; start them, or restore it by name without --missing',
        );
    }
    if (!generation.isFinished && !present.has(version) && !fallbacks.has(entry))
      throw new Fault(errors.fileStoreBackupUnusable, 'the backup was interrupted before it was copied');
    const hasAttributes = async (object: ObjectInfo): Promise<boolean> =>
      attributes === undefined ||
      isDeepStrictEqual((await attributesOf(client, [object], context)).get(object.version), attributes);
    // An object without a reachable copy is restored although the index lists it.
    const isCurrent = stored !== null && stored.copies > 0 && isCopyOf(entry, stored) && (await hasAttributes(stored));
    // A restore that is resumed must not download everything again.
    if (isCurrent && folder.storage.isRemote && !isDryRun) return undefined;
    if (isCurrent || isDryRun) {
      for await (const piece of folder.data.read(entry)) advance(piece.length);
      if (!isCurrent) would.push(`restore ${name}`);
      return undefined;
    }
    // The ETag of an object that was stored in parts changes, so a second run needs the origin to recognise it.
    const metadata = etag.includes('-') ? { ...entry.metadata, 'restored-from': version } : entry.metadata;
    return client.call(
      'objects.put',
      { name, metadata, attributes, acceptRisk },
      { ...options, body: counting(folder.data.read(entry), advance) },
    );
  });
  const verified = [
    ...report.done.map(({ name }) => name),
    ...(onlyMissing || folder.storage.isRemote ? [] : report.unchanged),
  ];
  report.failed.push(
    ...skipped.map(({ number, why }) => ({
      name: `generation ${number}`,
      error: `${why}; generation ${generation.number} was used instead`,
    })),
  );
  const buckets = await restoreBuckets(client, listedBuckets, isDryRun, context);
  report.failed.push(...buckets.failed);
  would.push(...buckets.restored.map((name) => `restore bucket ${name}`));
  for (const text of retentionChanges(generation.retention, await retentionOf(client, context), only))
    output.note(printable(text));
  if (isDryRun) return { report, would };
  if (!generation.isFinished && report.failed.length > 0)
    output.note(
      printable(`For a complete generation, choose one from \`robonet backup list ${folder.path}\` with --generation.`),
    );
  for (const name of verified.sort()) output.line(printable(`verified: ${name}`));
  for (const name of buckets.restored) output.line(printable(`restored bucket ${name}, without public access`));
  return { report, would };
}
