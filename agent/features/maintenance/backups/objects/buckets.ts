/** The S3 buckets in a backup, inside the agent. Public access is left out, so that a restore publishes nothing. */
import type { ObjectStore } from '#agent/features/storage/objects/public/interface.ts';
import { changeSetting, MARKERS, settingOf } from '#agent/features/storage/s3/public/bucket-settings.ts';
import type { Bucket } from '../model/generations.ts';

const SETTINGS = ['versioning', 'tags', 'cors', 'expiry'] as const;

export function listBuckets(store: ObjectStore): Bucket[] {
  return store
    .list({ prefix: MARKERS, after: '', delimiter: '', limit: Number.MAX_SAFE_INTEGER - 1 })
    .objects.map(({ name: marker }) => {
      const name = marker.slice(MARKERS.length);
      const settings = SETTINGS.map((setting) => [setting, settingOf(store, name, setting)] as const).filter(
        ([, value]) => value !== undefined,
      );
      return { name, settings: Object.fromEntries(settings) };
    });
}

/**
 * Creates a bucket with its backed-up settings. An existing bucket keeps its own settings, because an old expiry rule
 * could delete objects.
 */
export async function restoreBucket(store: ObjectStore, { name, settings }: Bucket): Promise<void> {
  if (store.has(MARKERS + name)) return;
  await store.put(MARKERS + name, []);
  for (const setting of SETTINGS)
    if (settings[setting] !== undefined) await changeSetting(store, name, setting, settings[setting]);
}
