/** Reading, writing, copying and deleting objects. */
import type { ObjectInfo } from '#agent/features/objects/contract.ts';
import { forEachLimited } from '#agent/features/objects/engine/concurrency.ts';
import type { ObjectStore } from '#agent/features/objects/object-store.ts';
import { requireBucket } from './buckets.ts';
import { S3_LIMITS as LIMITS } from './limits.ts';
import { metadataOf, objectHeaders, versionHeaders } from './metadata.ts';
import { checkKey, isBucketName, type Reply, type S3Request, xmlReply } from './request.ts';
import { mayUseReserve } from './restic.ts';
import { notImplemented, S3Error, toS3Error } from './s3-error.ts';
import { parseTarget } from './target.ts';
import { childrenOf, type Fields, readXml, textOf } from './xml.ts';

const DELETIONS_AT_ONCE = 64;

export async function putObject(request: S3Request): Promise<Reply> {
  const { store, name } = request;
  const object = await store.put(name, request.body(), { metadata: metadataOf(request), verify: request.verifyMd5, useReserve: mayUseReserve(store, name) });
  return { headers: { ...versionHeaders(object), ...request.checksums } };
}

/** Also serves HEAD, whose body is never read. */
export function getObject(request: S3Request): Reply {
  const { store, bucket, key, query, headers: given } = request;
  const object = find(store, bucket, key, query.get('versionId'));
  const headers = objectHeaders(object, request);
  if (!isModified(request, '', object)) return { status: 304, headers };
  const isRangeValid = [undefined, headers['etag'], headers['last-modified']].includes(given.get('if-range'));
  const range = isRangeValid ? rangeOf(given.get('range'), object.size) : undefined;
  const { offset, length } = range ?? { offset: 0, length: object.size };
  headers['content-length'] = length;
  if (range !== undefined) headers['content-range'] = `bytes ${offset}-${offset + length - 1}/${object.size}`;
  return { status: range === undefined ? 200 : 206, headers, body: store.read(object, offset, length) };
}

export async function copyObject(request: S3Request): Promise<Reply> {
  const source = copySource(request);
  const directive = request.headers.get('x-amz-metadata-directive') ?? 'COPY';
  if (directive !== 'COPY' && directive !== 'REPLACE') throw new S3Error('InvalidArgument', 'x-amz-metadata-directive must be COPY or REPLACE.');
  const copy = await request.store.copy(source, request.name, directive === 'COPY' ? {} : { metadata: metadataOf(request) });
  const result = { ETag: `"${copy.etag}"`, LastModified: new Date(copy.storedAt).toISOString() };
  return xmlReply('CopyObjectResult', result, { ...versionHeaders(copy), 'x-amz-copy-source-version-id': source.version });
}

export async function deleteObject({ store, name, query }: S3Request): Promise<Reply> {
  const { version, isMarker } = await remove(store, name, query.get('versionId'));
  return { status: 204, headers: version === undefined ? {} : { 'x-amz-version-id': version, 'x-amz-delete-marker': String(isMarker) } };
}

export async function deleteObjects(request: S3Request): Promise<Reply> {
  const document = readXml(await request.text(), 'Delete');
  const items = childrenOf(document, 'Object');
  if (items.length === 0 || items.length > LIMITS.deleteKeysMax) throw new S3Error('MalformedXML', `A batch has 1 to ${LIMITS.deleteKeysMax} objects.`);
  if (items.some((item) => childrenOf(item).some(({ name }) => name !== 'Key' && name !== 'VersionId'))) throw notImplemented('conditional deletes');
  const [deleted, failed]: [Fields[], Fields[]] = [[], []];
  await forEachLimited(items, DELETIONS_AT_ONCE, async (item) => {
    const asked = { Key: textOf(item, 'Key') ?? '', VersionId: textOf(item, 'VersionId') };
    try {
      const { version, isMarker } = await remove(request.store, `${request.bucket}/${checkKey(asked.Key)}`, asked.VersionId);
      deleted.push(isMarker ? { ...asked, DeleteMarker: true, DeleteMarkerVersionId: version } : asked);
    } catch (error) {
      const { code, message } = toS3Error(error);
      failed.push({ ...asked, Code: code, Message: message });
    }
  });
  return xmlReply('DeleteResult', { Deleted: textOf(document, 'Quiet') === 'true' ? [] : deleted, Error: failed });
}

export function copySource(request: S3Request): ObjectInfo {
  const { segments, query } = parseTarget(request.headers.get('x-amz-copy-source') ?? '');
  const [bucket = '', ...key] = segments.join('/').replace(/^\//, '').split('/');
  if (!isBucketName(bucket) || key.length === 0) throw new S3Error('InvalidArgument', 'x-amz-copy-source must be BUCKET/KEY.');
  const source = find(request.store, bucket, key.join('/'), query.get('versionId'));
  if (!isModified(request, 'x-amz-copy-source-', source)) throw preconditionFailed();
  return source;
}

/** Undefined if there is no range, or one that HTTP says to ignore because it is malformed. */
export function rangeOf(header: string | undefined, size: number): { readonly offset: number; readonly length: number } | undefined {
  if (header?.includes(',') === true) throw notImplemented('several ranges in one request');
  const [, first = '', last = ''] = /^bytes=(\d*)-(\d*)$/.exec(header ?? '') ?? [];
  if (first + last === '' || (first !== '' && last !== '' && Number(last) < Number(first))) return undefined;
  const offset = first === '' ? Math.max(0, size - Number(last)) : Number(first);
  if (offset >= size) throw new S3Error('InvalidRange', `The object has ${size} bytes.`);
  return { offset, length: (first === '' || last === '' ? size : Math.min(size, Number(last) + 1)) - offset };
}

function find(store: ObjectStore, bucket: string, key: string, version: string | undefined): ObjectInfo {
  const object = store.stat(`${bucket}/${key}`, version);
  if (object?.deleted === true) throw new S3Error('MethodNotAllowed', 'This version is a delete marker.');
  if (object !== undefined) return object;
  requireBucket(store, bucket);
  throw version === undefined
    ? new S3Error('NoSuchKey', 'The specified key does not exist.')
    : new S3Error('NoSuchVersion', 'The specified version does not exist.');
}

/** With a version, purges it. Its holders keep the data for the grace period, unless the voters free it. */
async function remove(store: ObjectStore, name: string, version: string | undefined): Promise<{ version: string | undefined; isMarker: boolean }> {
  const object = version === undefined ? await store.remove(name) : store.stat(name, version);
  if (version !== undefined) await store.purge(name, version);
  return { version: object?.version, isMarker: object?.deleted === true };
}

/** Evaluates the conditional headers in the order of RFC 9110. */
function isModified({ headers }: S3Request, prefix: string, { etag, storedAt }: ObjectInfo): boolean {
  const matches = (name: string): boolean | undefined =>
    headers
      .get(prefix + name)
      ?.split(',')
      .some((tag) => [etag, '*'].includes(tag.trim().replaceAll(/^W\/|"/g, '')));
  const changedSince = (name: string): boolean | undefined => {
    const time = Date.parse(headers.get(prefix + name) ?? '');
    return Number.isNaN(time) ? undefined : storedAt >= time + 1_000;
  };
  if (!(matches('if-match') ?? changedSince('if-unmodified-since') !== true)) throw preconditionFailed();
  return !(matches('if-none-match') ?? changedSince('if-modified-since') === false);
}

function preconditionFailed(): S3Error {
  return new S3Error('PreconditionFailed', 'At least one of the preconditions you specified did not hold.');
}
