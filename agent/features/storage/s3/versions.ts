/** S3's view of versions. While versioning is suspended, a write is the `null` version and purges the one before, which its holders keep for the grace period. */
import type { ObjectInfo } from '#agent/features/storage/objects/public/object-info.ts';
import type { ObjectStore } from '#agent/features/storage/objects/public/interface.ts';
import { type Attributes, attributesOf } from './attributes.ts';
import { settingOf } from './public/bucket-settings.ts';
import { requireBucket } from './buckets.ts';
import { S3Error } from './public/s3-error.ts';

const bucketOf = (name: string): string => name.slice(0, name.indexOf('/'));
const isNull = (store: ObjectStore, object: ObjectInfo): boolean => attributesOf(store, object).isNull === true;

export const versionIdOf = (store: ObjectStore, object: ObjectInfo): string =>
  isNull(store, object) ? 'null' : object.version;

export function versionHeaders(store: ObjectStore, object: ObjectInfo): Record<string, string | number> {
  return {
    etag: `"${object.etag}"`,
    ...(!isNull(store, object) && { 'x-amz-version-id': object.version }),
    'x-robonet-copies': object.copies,
  };
}

/**
 * Writes a new version with `write`. While versioning is suspended, it becomes the `null` version and the previous one
 * is purged. `attributes` is called after the last byte.
 */
export async function writeVersion<Written extends ObjectInfo | undefined>(
  store: ObjectStore,
  name: string,
  attributes: () => Attributes,
  write: (options: { readonly attributes: () => Attributes }) => Promise<Written>,
): Promise<Written> {
  if (settingOf(store, bucketOf(name), 'versioning') !== 'Suspended') return write({ attributes });
  const written = await write({ attributes: () => ({ ...attributes(), isNull: true }) });
  const [, ...replaced] = store.versions(name).filter((object) => isNull(store, object));
  for (const { version } of replaced) await store.purge(name, version);
  return written;
}

function lookUp(store: ObjectStore, name: string, version: string | undefined): ObjectInfo | undefined {
  return version === 'null' ? store.versions(name).find((object) => isNull(store, object)) : store.stat(name, version);
}

export function find(store: ObjectStore, name: string, version: string | undefined): ObjectInfo {
  const object = lookUp(store, name, version);
  if (object?.deleted === true)
    throw new S3Error('MethodNotAllowed', 'This version is a delete marker.', { 'x-amz-delete-marker': 'true' });
  if (object !== undefined) return object;
  requireBucket(store, bucketOf(name));
  if (version !== undefined) throw new S3Error('NoSuchVersion', 'The specified version does not exist.');
  throw new S3Error('NoSuchKey', 'The specified key does not exist.', {
    'x-amz-delete-marker': String(store.latestVersion(name) !== undefined),
  });
}

/**
 * Deletes an object by adding a delete marker, or purges the given version. Nodes keep purged data for the grace
 * period, unless the voters free it.
 */
export async function remove(
  store: ObjectStore,
  name: string,
  version: string | undefined,
): Promise<{ version: string | undefined; isMarker: boolean }> {
  if (version === undefined) {
    const always = settingOf(store, bucketOf(name), 'versioning') !== undefined;
    const marker = await writeVersion(
      store,
      name,
      () => ({}),
      (options) => store.remove(name, { ...options, always }),
    );
    return { version: marker && versionIdOf(store, marker), isMarker: marker !== undefined };
  }
  const object = lookUp(store, name, version);
  if (object !== undefined) await store.purge(name, object.version);
  return { version: object && version, isMarker: object?.deleted === true };
}
