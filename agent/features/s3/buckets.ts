/** A bucket is a top-level folder of the store. One that was created over S3 also exists while it is empty. */
import { type ObjectStore, systemName } from '#agent/features/objects/object-store.ts';
import { isBucketName, type Reply, type S3Request, xmlReply } from './request.ts';
import { notImplemented, S3Error } from './s3-error.ts';
import { childrenOf, readXml } from './xml.ts';

const MARKERS = systemName('buckets/');
const ALL = Number.MAX_SAFE_INTEGER - 1;

export const OWNER = { ID: 'robonet', DisplayName: 'robonet' };

export function requireBucket(store: ObjectStore, bucket: string): void {
  if (!store.has(MARKERS + bucket) && isEmpty(store, bucket)) throw new S3Error('NoSuchBucket', `The bucket ${bucket} does not exist.`);
}

export function listBuckets({ store }: S3Request): Reply {
  const created = new Map(
    store.list({ prefix: MARKERS, after: '', delimiter: '', limit: ALL }).objects.map(({ name, storedAt }) => [name.slice(MARKERS.length), storedAt]),
  );
  const folders = store.list({ prefix: '', after: '', delimiter: '/', limit: ALL }).folders.map((folder) => folder.slice(0, -1));
  const names = [...new Set([...created.keys(), ...folders.filter(isBucketName)])].sort();
  const buckets = names.map((name) => ({ Name: name, CreationDate: new Date(created.get(name) ?? 0).toISOString() }));
  return xmlReply('ListAllMyBucketsResult', { Owner: OWNER, Buckets: { Bucket: buckets } });
}

export async function createBucket(request: S3Request): Promise<Reply> {
  const { store, bucket } = request;
  const text = await request.text();
  const option = text === '' ? undefined : childrenOf(readXml(text, 'CreateBucketConfiguration')).find(({ name }) => name !== 'LocationConstraint');
  if (option !== undefined) throw notImplemented(`the bucket option ${option.name}`);
  if (!store.has(MARKERS + bucket)) await store.put(MARKERS + bucket, []);
  return { headers: { location: `/${bucket}` } };
}

/** Retained versions do not count; they expire by themselves. */
export async function deleteBucket({ store, bucket }: S3Request): Promise<Reply> {
  if (!isEmpty(store, bucket)) throw new S3Error('BucketNotEmpty', `The bucket ${bucket} is not empty.`);
  await store.remove(MARKERS + bucket);
  return { status: 204 };
}

export async function putVersioning(request: S3Request): Promise<Reply> {
  const settings = childrenOf(readXml(await request.text(), 'VersioningConfiguration'));
  if (settings.some(({ name, text }) => text !== (name === 'Status' ? 'Enabled' : 'Disabled'))) throw notImplemented('suspending versioning, or MFA delete');
  return {};
}

function isEmpty(store: ObjectStore, bucket: string): boolean {
  return store.list({ prefix: `${bucket}/`, after: '', delimiter: '', limit: 1 }).objects.length === 0;
}
