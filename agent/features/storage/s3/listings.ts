/** ListObjects in both versions, and ListObjectVersions. */
import type { ObjectInfo } from '#agent/features/storage/objects/public/object-info.ts';
import { OBJECT_LIMITS } from '#agent/features/storage/objects/public/limits.ts';
import type { ObjectPage } from '#agent/features/storage/objects/public/store-types.ts';
import type { ObjectStore } from '#agent/features/storage/objects/public/interface.ts';
import { OWNER } from './ownership.ts';
import { checkLength, type Reply, type S3Request, xmlReply } from './request.ts';
import { S3Error } from './public/s3-error.ts';
import { encode } from './target.ts';
import { versionIdOf } from './versions.ts';
import type { Fields } from './xml.ts';

export function keyEncoder({ query }: S3Request): (text: string) => string {
  const type = query.get('encoding-type');
  if (type !== undefined && type !== 'url') throw new S3Error('InvalidArgument', 'encoding-type must be url.');
  return type === undefined ? (text) => text : (text) => text.split('/').map(encode).join('/');
}

class Listing {
  readonly page: ObjectPage;
  readonly encode: (text: string) => string;
  readonly fields: Fields;
  readonly #root: string;

  constructor(request: S3Request, marker: string, read: ObjectStore['list']) {
    const { bucket, query } = request;
    const prefix = checkLength(query.get('prefix') ?? '');
    const delimiter = checkLength(query.get('delimiter') ?? '');
    const maxKeys = request.count('max-keys', OBJECT_LIMITS.pageEntriesMax);
    this.#root = `${bucket}/`;
    this.encode = keyEncoder(request);
    // The marker that `store put` may write for the bucket's own folder has no key.
    const after = marker === '' && prefix !== '' ? '' : this.#root + marker;
    this.page = read({
      prefix: this.#root + prefix,
      after,
      delimiter,
      limit: Math.min(maxKeys, OBJECT_LIMITS.pageEntriesMax),
    });
    this.fields = {
      Name: bucket,
      Prefix: this.encode(prefix),
      Delimiter: this.encode(delimiter) || undefined,
      MaxKeys: maxKeys,
      EncodingType: query.get('encoding-type'),
      IsTruncated: this.page.next !== null,
      CommonPrefixes: this.page.folders.map((folder) => ({ Prefix: this.keyOf(folder) })),
    };
  }

  get nextMarker(): string | undefined {
    return this.page.next?.after.slice(this.#root.length);
  }

  keyOf(name: string): string {
    return this.encode(name.slice(this.#root.length));
  }

  describe({ name, storedAt, etag, size, deleted }: ObjectInfo): Fields {
    const common = { Key: this.keyOf(name), LastModified: new Date(storedAt).toISOString() };
    return deleted ? common : { ...common, ETag: `"${etag}"`, Size: size, StorageClass: 'STANDARD' };
  }
}

export function listObjects(request: S3Request): Reply {
  const marker = request.query.get('marker') ?? '';
  const listing = new Listing(request, marker, (page) => request.store.list(page));
  return xmlReply('ListBucketResult', {
    ...listing.fields,
    Marker: listing.encode(marker),
    NextMarker: listing.nextMarker && listing.encode(listing.nextMarker),
    Contents: listing.page.objects.map((object) => ({ ...listing.describe(object), Owner: OWNER })),
  });
}

export function listObjectsV2(request: S3Request): Reply {
  const { query, store } = request;
  if (query.get('list-type') !== '2') throw new S3Error('InvalidArgument', 'list-type must be 2.');
  const token = query.get('continuation-token');
  const startAfter = query.get('start-after');
  const listing = new Listing(
    request,
    token ? Buffer.from(token, 'base64url').toString() : (startAfter ?? ''),
    (page) => store.list(page),
  );
  const { objects, folders } = listing.page;
  return xmlReply('ListBucketResult', {
    ...listing.fields,
    KeyCount: objects.length + folders.length,
    StartAfter: startAfter && listing.encode(startAfter),
    ContinuationToken: token,
    NextContinuationToken: listing.nextMarker && Buffer.from(listing.nextMarker).toString('base64url'),
    Contents: objects.map((object) => ({
      ...listing.describe(object),
      Owner: query.get('fetch-owner') === 'true' ? OWNER : undefined,
    })),
  });
}

export function listVersions(request: S3Request): Reply {
  const { query, store } = request;
  const marker = query.get('key-marker') ?? '';
  const versionMarker = query.get('version-id-marker') || undefined;
  const listing = new Listing(request, marker, (page) => store.listVersions(page, versionMarker));
  const versions = (deleted: boolean): Fields[] =>
    listing.page.objects
      .filter((object) => object.deleted === deleted)
      .map((object) => ({
        ...listing.describe(object),
        VersionId: versionIdOf(store, object),
        IsLatest: store.latestVersion(object.name) === object.version,
        Owner: OWNER,
      }));
  return xmlReply('ListVersionsResult', {
    ...listing.fields,
    KeyMarker: listing.encode(marker),
    VersionIdMarker: versionMarker ?? '',
    NextKeyMarker: listing.nextMarker && listing.encode(listing.nextMarker),
    NextVersionIdMarker: listing.page.next?.afterVersion,
    Version: versions(false),
    DeleteMarker: versions(true),
  });
}
