/** The settings of a bucket. Each is a record of its own in the store, so that changes on two nodes do not undo each other. */
import type { ObjectStore } from '#agent/features/storage/objects/public/interface.ts';
import { BUCKET_SETTINGS, systemName } from '#agent/features/storage/objects/public/store-types.ts';
import { S3_LIMITS as LIMITS } from './limits.ts';
import { S3Error } from './s3-error.ts';
import { type Settings, settingsSchema } from './settings-schema.ts';

export const MARKERS = systemName('buckets/');

export function settingOf<Name extends keyof Settings>(store: ObjectStore, bucket: string, name: Name): Settings[Name] {
  const version = store.currentVersion(`${BUCKET_SETTINGS}${bucket}/${name}`);
  return version === undefined
    ? undefined
    : settingsSchema.safeParse(store.detailsOf(version)?.attributes).data?.[name];
}

/**
 * Stores a bucket's setting; undefined removes it. A folder with settings stays a bucket when it is empty, so that they
 * cannot outlive it unseen.
 */
export async function changeSetting<Name extends keyof Settings>(
  store: ObjectStore,
  bucket: string,
  name: Name,
  value: Settings[Name],
): Promise<void> {
  if (value === undefined) {
    await store.remove(`${BUCKET_SETTINGS}${bucket}/${name}`);
    return;
  }
  if (JSON.stringify(value).length > LIMITS.settingBytesMax)
    throw new S3Error('InvalidRequest', `A setting has at most ${LIMITS.settingBytesMax} bytes.`);
  if (!store.has(MARKERS + bucket)) await store.put(MARKERS + bucket, []);
  await store.put(`${BUCKET_SETTINGS}${bucket}/${name}`, [], { attributes: () => ({ [name]: value }) });
}

export async function removeSettings(store: ObjectStore, bucket: string): Promise<void> {
  await Promise.all(settingsSchema.keyof().options.map((name) => changeSetting(store, bucket, name, undefined)));
}
