/** What S3 clients have set besides content and metadata: the attributes of objects, and buckets with their settings. */
import { isDeepStrictEqual } from 'node:util';
import type { AgentClient } from '#agent/api/client.ts';
import type { KeptAttributes } from '#agent/features/storage/objects/contract.ts';
import { batchesOf } from '#agent/platform/control/concurrency.ts';
import { patient, type TransferReport } from '#agent/features/storage/objects/public/transfer.ts';
import { isFault } from '#core/errors/fault.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { printable } from '#core/terminal/table.ts';
import { VERSIONS_PER_CALL } from '../model/schemas.ts';
import type { Bucket } from '../model/generations.ts';

/** Returns the S3 attributes of the objects that have any, by version. */
export async function attributesOf(
  client: AgentClient,
  objects: readonly { readonly version: string }[],
  context: WorkContext,
): Promise<Map<string, KeptAttributes>> {
  const found = new Map<string, KeptAttributes>();
  for (const batch of batchesOf(objects, VERSIONS_PER_CALL)) {
    const items = await client.call(
      'objects.attributes',
      { versions: batch.map(({ version }) => version) },
      patient(context),
    );
    for (const { version, attributes } of items) found.set(version, attributes);
  }
  return found;
}

export function bucketsOf(client: AgentClient, context: WorkContext): Promise<Bucket[]> {
  return client.call('backups.buckets', {}, patient(context));
}

/** Creates the backed-up buckets that the file store lacks. */
export async function restoreBuckets(
  client: AgentClient,
  buckets: readonly Bucket[],
  isDryRun: boolean,
  context: WorkContext,
): Promise<{ readonly restored: string[]; readonly failed: TransferReport['failed'] }> {
  const restored = [] as string[];
  const failed = [] as TransferReport['failed'];
  const existing = new Map(
    (buckets.length === 0 ? [] : await bucketsOf(client, context)).map(({ name, settings }) => [name, settings]),
  );
  for (const bucket of buckets) {
    const { name, settings } = bucket;
    if (existing.has(name)) {
      if (!isDeepStrictEqual(existing.get(name), settings))
        context.output.note(printable(`bucket ${name} keeps its settings, which differ from those in the backup`));
      continue;
    }
    try {
      await client.call('backups.restore-bucket', { ...bucket, dryRun: isDryRun }, patient(context));
      restored.push(name);
    } catch (error) {
      if (!isFault(error) || context.signal.aborted) throw error;
      failed.push({ name: `bucket ${name}`, error: error.message });
    }
  }
  return { restored, failed };
}
