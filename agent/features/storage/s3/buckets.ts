/** A bucket is a top-level folder of the store. One that was created over S3 also exists while it is empty. */
import type { ObjectStore } from '#agent/features/storage/objects/public/interface.ts';
import { changeSetting, MARKERS, removeSettings, settingOf } from './public/bucket-settings.ts';
import { checkAccess, reaches } from './credentials.ts';
import { isPublicAcl, OWNER } from './ownership.ts';
import { isBucketName, type Reply, type S3Request, xmlReply } from './request.ts';
import { notImplemented, S3Error } from './public/s3-error.ts';
import { childrenOf, readXml, textOf } from './xml.ts';

const ALL = Number.MAX_SAFE_INTEGER - 1;

export function requireBucket(store: ObjectStore, bucket: string): void {
  if (!store.has(MARKERS + bucket) && isEmpty(store, bucket))
    throw new S3Error('NoSuchBucket', `The bucket ${bucket} does not exist.`);
}

export function listBuckets(request: S3Request): Reply {
  const { store, query, signer } = request;
  const prefix = query.get('prefix');
  const after = query.get('continuation-token') ?? '';
  const limit = Math.max(1, request.count('max-buckets', 10_000));
  const created = new Map(
    store
      .list({ prefix: MARKERS, after: '', delimiter: '', limit: ALL })
      .objects.map(({ name, storedAt }) => [name.slice(MARKERS.length), storedAt]),
  );
  const folders = store
    .list({ prefix: '', after: '', delimiter: '/', limit: ALL })
    .folders.map((folder) => folder.slice(0, -1));
  const names = [...new Set([...created.keys(), ...folders.filter(isBucketName)])]
    .filter((name) => name > after && name.startsWith(prefix ?? '') && signer !== undefined && reaches(signer, name))
    .sort();
  const buckets = names
    .slice(0, limit)
    .map((name) => ({ Name: name, CreationDate: new Date(created.get(name) ?? 0).toISOString() }));
  return xmlReply('ListAllMyBucketsResult', {
    Owner: OWNER,
    Buckets: { Bucket: buckets },
    Prefix: prefix,
    ContinuationToken: names.length > limit ? names[limit - 1] : undefined,
  });
}

export async function createBucket(request: S3Request): Promise<Reply> {
  const { store, bucket } = request;
  const text = await request.text();
  const option =
    text === ''
      ? undefined
      : childrenOf(readXml(text, 'CreateBucketConfiguration')).find(({ name }) => name !== 'LocationConstraint');
  if (option !== undefined) throw notImplemented(`the bucket option ${option.name}`);
  if (isPublicAcl(request.headers.get('x-amz-acl'))) {
    checkAccess(request.signer, bucket, 'configure');
    await changeSetting(store, bucket, 'isPublic', true);
  } else if (!store.has(MARKERS + bucket)) await store.put(MARKERS + bucket, []);
  return { headers: { location: `/${bucket}` } };
}

/** Deletes an empty bucket. Retained old versions do not prevent that; they expire by themselves. */
export async function deleteBucket({ store, bucket }: S3Request): Promise<Reply> {
  if (!isEmpty(store, bucket)) throw new S3Error('BucketNotEmpty', `The bucket ${bucket} is not empty.`);
  await removeSettings(store, bucket);
  await store.remove(MARKERS + bucket);
  return { status: 204 };
}

/** Returns a bucket's versioning status. It defaults to enabled, because the store keeps versions of everything. */
export function getVersioning({ store, bucket }: S3Request): Reply {
  return xmlReply('VersioningConfiguration', { Status: settingOf(store, bucket, 'versioning') ?? 'Enabled' });
}

export async function putVersioning(request: S3Request): Promise<Reply> {
  const document = readXml(await request.text(), 'VersioningConfiguration');
  if (childrenOf(document).some(({ name, text }) => name !== 'Status' && text !== 'Disabled'))
    throw notImplemented('MFA delete');
  const status = textOf(document, 'Status');
  if (status === undefined) return {};
  if (status !== 'Enabled' && status !== 'Suspended')
    throw new S3Error('MalformedXML', 'Status must be Enabled or Suspended.');
  if (status === 'Suspended') checkAccess(request.signer, request.bucket, 'configure');
  await changeSetting(request.store, request.bucket, 'versioning', status);
  return {};
}

function isEmpty(store: ObjectStore, bucket: string): boolean {
  return store.list({ prefix: `${bucket}/`, after: '', delimiter: '', limit: 1 }).objects.length === 0;
}
