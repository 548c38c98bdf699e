/** Reading, writing, copying and deleting objects. */
import type { ObjectInfo } from '#agent/features/storage/objects/public/object-info.ts';
import { forEachLimited } from '#agent/platform/control/concurrency.ts';
import { amended, type Attributes, attributesOf, partsOf, type StoredChecksum } from './attributes.ts';
import { askedAlgorithm, BodyChecksum, checksumElement, checksumFields, checksumHeaders } from './checksums.ts';
import { checkAccess } from './credentials.ts';
import { S3_LIMITS as LIMITS } from './public/limits.ts';
import { metadataOf, objectHeaders } from './metadata.ts';
import { isPublicAcl } from './ownership.ts';
import { checkKey, isBucketName, type Reply, type S3Request, xmlReply } from './request.ts';
import { mayUseReserve } from './restic.ts';
import { notImplemented, S3Error, toS3Error } from './public/s3-error.ts';
import { tagsOfHeader } from './tags.ts';
import { parseTarget } from './target.ts';
import { find, remove, versionHeaders, versionIdOf, writeVersion } from './versions.ts';
import { childrenOf, type Fields, readXml, textOf } from './xml.ts';

const DELETIONS_AT_ONCE = 64;

/** The tags and the ACL that a write asks for. */
export function givenAttributes({ headers }: S3Request): Attributes {
  return {
    tags: tagsOfHeader(headers.get('x-amz-tagging')),
    isPublic: isPublicAcl(headers.get('x-amz-acl')) || undefined,
  };
}

export async function putObject(request: S3Request): Promise<Reply> {
  const { store, name, headers } = request;
  const given = givenAttributes(request);
  const checksum = new BodyChecksum(headers);
  const stored = { metadata: metadataOf(headers), verify: request.verifyMd5, useReserve: mayUseReserve(store, name) };
  const object = await writeVersion(
    store,
    name,
    () => ({ ...given, checksum: checksum.result }),
    (options) => store.put(name, request.body(checksum), { ...options, ...stored }),
  );
  return { headers: { ...versionHeaders(store, object), ...checksumHeaders(checksum.result) } };
}

/** Handles GET of an object, and also HEAD, for which the body is never read. */
export function getObject(request: S3Request): Reply {
  const { store, name, query, headers: given } = request;
  const object = find(store, name, query.get('versionId'));
  const headers = objectHeaders(object, request);
  if (!isModified(request, '', object)) return { status: 304, headers };
  const attributes = attributesOf(store, object);
  const part = query.has('partNumber') ? partOf(request, object, attributes) : undefined;
  const isRangeValid = [undefined, headers['etag'], headers['last-modified']].includes(given.get('if-range'));
  const range = part ?? (isRangeValid ? rangeOf(given.get('range'), object.size) : undefined);
  const { offset, length } = range ?? { offset: 0, length: object.size };
  const isPartial = range !== undefined && length > 0;
  const tagCount = amended(store, object, 'tags')?.length ?? 0;
  headers['content-length'] = length;
  if (isPartial) headers['content-range'] = `bytes ${offset}-${offset + length - 1}/${object.size}`;
  if (part?.count !== undefined) headers['x-amz-mp-parts-count'] = part.count;
  if (tagCount > 0) headers['x-amz-tagging-count'] = tagCount;
  if (given.get('x-amz-checksum-mode') === 'ENABLED')
    Object.assign(headers, checksumHeaders(range === undefined ? attributes.checksum : part?.checksum));
  return { status: isPartial ? 206 : 200, headers, body: store.read(object, offset, length) };
}

function partOf(
  request: S3Request,
  { size }: ObjectInfo,
  attributes: Attributes,
): {
  readonly offset: number;
  readonly length: number;
  readonly count?: number;
  readonly checksum: StoredChecksum | undefined;
} {
  if (request.headers.has('range')) throw new S3Error('InvalidRequest', 'Give either Range or partNumber.');
  const parts = partsOf(attributes, size);
  const { checksum } = attributes;
  const part = parts[request.count('partNumber', 0) - 1];
  if (part === undefined) throw new S3Error('InvalidPart', `The object has ${parts.length} parts.`);
  if (attributes.partSizes === undefined) return { ...part, checksum };
  return {
    ...part,
    count: parts.length,
    checksum: checksum && part.checksum !== undefined ? { ...checksum, value: part.checksum } : undefined,
  };
}

export function getObjectAttributes(request: S3Request): Reply {
  const { store, name, query, headers } = request;
  const object = find(store, name, query.get('versionId'));
  const attributes = attributesOf(store, object);
  const marker = Number(headers.get('x-amz-part-number-marker')) || 0;
  const limit = Number(headers.get('x-amz-max-parts')) || 1_000;
  const parts = partsOf(attributes, object.size).map(({ length, checksum }, index) => ({
    PartNumber: index + 1,
    Size: length,
    [checksumElement(attributes.checksum?.algorithm ?? '')]: checksum,
  }));
  const page = parts.slice(marker, marker + limit);
  const paging = {
    PartNumberMarker: marker,
    NextPartNumberMarker: marker + page.length,
    MaxParts: limit,
    IsTruncated: marker + limit < parts.length,
  };
  const all: Fields = {
    ETag: object.etag,
    Checksum: attributes.checksum && checksumFields(attributes.checksum),
    ObjectParts: attributes.partSizes && { PartsCount: parts.length, ...paging, Part: page },
    StorageClass: 'STANDARD',
    ObjectSize: object.size,
  };
  const asked = (headers.get('x-amz-object-attributes') ?? '').split(/\s*,\s*/);
  const described = { ...versionHeaders(store, object), 'last-modified': new Date(object.storedAt).toUTCString() };
  return xmlReply(
    'GetObjectAttributesResponse',
    Object.fromEntries(Object.entries(all).filter(([field]) => asked.includes(field))),
    described,
  );
}

export async function copyObject(request: S3Request): Promise<Reply> {
  const { store, name, headers } = request;
  const source = copySource(request);
  const replaces = (what: string): boolean => {
    const directive = headers.get(`x-amz-${what}-directive`) ?? 'COPY';
    if (directive !== 'COPY' && directive !== 'REPLACE')
      throw new S3Error('InvalidArgument', `x-amz-${what}-directive must be COPY or REPLACE.`);
    return directive === 'REPLACE';
  };
  const given = givenAttributes(request);
  const algorithm = askedAlgorithm(headers);
  const isChanged =
    replaces('metadata') ||
    replaces('tagging') ||
    algorithm !== undefined ||
    headers.has('x-amz-acl') ||
    headers.has('x-amz-storage-class');
  if (source.name === name && !isChanged && headers.get('x-amz-copy-source')?.includes('?versionId=') !== true)
    throw new S3Error('InvalidRequest', 'This copy of an object to itself would change nothing.');
  const { checksum, partSizes, partChecksums } = attributesOf(store, source);
  const attributes = {
    ...given,
    tags: replaces('tagging') ? given.tags : amended(store, source, 'tags'),
    checksum,
    partSizes,
    partChecksums,
  };
  if (algorithm !== undefined && algorithm !== checksum?.algorithm) {
    const computed = new BodyChecksum(new Map(), algorithm);
    for await (const piece of store.read(source)) computed.update(piece);
    computed.verify();
    Object.assign(attributes, { checksum: computed.result, partChecksums: undefined });
  }
  const stored = replaces('metadata') ? { metadata: metadataOf(headers) } : {};
  const copy = await writeVersion(
    store,
    name,
    () => attributes,
    (options) => store.copy(source, name, { ...options, ...stored }),
  );
  const result = {
    ETag: `"${copy.etag}"`,
    LastModified: new Date(copy.storedAt).toISOString(),
    ...checksumFields(attributes.checksum),
  };
  return xmlReply('CopyObjectResult', result, {
    ...versionHeaders(store, copy),
    'x-amz-copy-source-version-id': versionIdOf(store, source),
  });
}

export async function deleteObject({ store, name, query }: S3Request): Promise<Reply> {
  const { version, isMarker } = await remove(store, name, query.get('versionId'));
  return {
    status: 204,
    headers: version === undefined ? {} : { 'x-amz-version-id': version, 'x-amz-delete-marker': String(isMarker) },
  };
}

export async function deleteObjects(request: S3Request): Promise<Reply> {
  const document = readXml(await request.text(), 'Delete');
  const items = childrenOf(document, 'Object');
  if (items.length === 0 || items.length > LIMITS.deleteKeysMax)
    throw new S3Error('MalformedXML', `A batch has 1 to ${LIMITS.deleteKeysMax} objects.`);
  if (items.some((item) => childrenOf(item).some(({ name }) => name !== 'Key' && name !== 'VersionId')))
    throw notImplemented('conditional deletes');
  const deleted: Fields[] = [];
  const failed: Fields[] = [];
  await forEachLimited(items, DELETIONS_AT_ONCE, async (item) => {
    const asked = { Key: textOf(item, 'Key') ?? '', VersionId: textOf(item, 'VersionId') };
    try {
      const { version, isMarker } = await remove(
        request.store,
        `${request.bucket}/${checkKey(asked.Key)}`,
        asked.VersionId,
      );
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
  if (!isBucketName(bucket) || key.length === 0)
    throw new S3Error('InvalidArgument', 'x-amz-copy-source must be BUCKET/KEY.');
  checkAccess(request.signer, bucket, 'read');
  const source = find(request.store, `${bucket}/${key.join('/')}`, query.get('versionId'));
  if (!isModified(request, 'x-amz-copy-source-', source)) throw preconditionFailed();
  return source;
}

/** Parses a Range header. Returns undefined if there is none, or if HTTP says to ignore it because it is malformed. */
export function rangeOf(
  header: string | undefined,
  size: number,
): { readonly offset: number; readonly length: number } | undefined {
  if (header?.includes(',') === true) throw notImplemented('several ranges in one request');
  const [, first = '', last = ''] = /^bytes=(\d*)-(\d*)$/.exec(header ?? '') ?? [];
  if (first + last === '' || (first !== '' && last !== '' && Number(last) < Number(first))) return undefined;
  const offset = first === '' ? Math.max(0, size - Number(last)) : Number(first);
  if (offset >= size) throw new S3Error('InvalidRange', `The object has ${size} bytes.`);
  return { offset, length: (first === '' || last === '' ? size : Math.min(size, Number(last) + 1)) - offset };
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
