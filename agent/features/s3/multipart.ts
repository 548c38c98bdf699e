/** Multipart uploads. Parts are stored like objects, so an upload can continue on any node. */
import { randomBytes } from 'node:crypto';
import { OBJECT_LIMITS } from '#agent/features/objects/engine/limits.ts';
import type { UploadId } from '#agent/features/objects/object-store.ts';
import { OWNER } from './buckets.ts';
import { S3_LIMITS as LIMITS } from './limits.ts';
import { keyEncoder } from './listings.ts';
import { metadataOf, versionHeaders } from './metadata.ts';
import { copySource, rangeOf } from './objects.ts';
import { checkKey, type Reply, type S3Request, xmlReply } from './request.ts';
import { S3Error } from './s3-error.ts';
import { childrenOf, readXml, textOf } from './xml.ts';

const OWNERSHIP = { Initiator: OWNER, Owner: OWNER, StorageClass: 'STANDARD' };

export async function createUpload(request: S3Request): Promise<Reply> {
  const { store, name, bucket, key } = request;
  // S3 lists the uploads of a key by age, and pages them by id.
  const upload = Date.now().toString(16).padStart(12, '0') + randomBytes(10).toString('hex');
  await store.beginUpload({ name, upload }, { metadata: metadataOf(request) });
  return xmlReply('InitiateMultipartUploadResult', { Bucket: bucket, Key: key, UploadId: upload });
}

export async function uploadPart(request: S3Request): Promise<Reply> {
  const { etag } = await request.store.putPart(uploadOf(request), partNumber(request), request.body(), { verify: request.verifyMd5 });
  return { headers: { etag: `"${etag}"`, ...request.checksums } };
}

export async function copyPart(request: S3Request): Promise<Reply> {
  const { store, headers } = request;
  const [source, header] = [copySource(request), headers.get('x-amz-copy-source-range')];
  const range = rangeOf(header, source.size);
  if (header !== undefined && (range === undefined || header !== `bytes=${range.offset}-${range.offset + range.length - 1}`))
    throw new S3Error('InvalidArgument', `x-amz-copy-source-range must be bytes=FIRST-LAST within ${source.size} bytes.`);
  const { etag, storedAt } = await store.putPart(uploadOf(request), partNumber(request), store.read(source, range?.offset, range?.length), {});
  return xmlReply('CopyPartResult', { ETag: `"${etag}"`, LastModified: new Date(storedAt).toISOString() }, { 'x-amz-copy-source-version-id': source.version });
}

export async function completeUpload(request: S3Request): Promise<Reply> {
  const { store, bucket, key, name } = request;
  const id = uploadOf(request);
  const parts = childrenOf(readXml(await request.text(), 'CompleteMultipartUpload'), 'Part').map((part) => ({
    number: Number(textOf(part, 'PartNumber')),
    etag: (textOf(part, 'ETag') ?? '').replaceAll('"', ''),
  }));
  if (parts.length === 0) throw new S3Error('MalformedXML', 'The upload needs at least one part.');
  if (parts.some(({ number }, index) => number <= (parts[index - 1]?.number ?? -1)))
    throw new S3Error('InvalidPartOrder', 'The parts must be in ascending order.');
  const stored = new Map(store.parts(id).map((part) => [part.number, part]));
  for (const [index, { number, etag }] of parts.entries()) {
    const part = stored.get(number);
    if (part?.etag !== etag) throw new S3Error('InvalidPart', `Part ${number} is missing or has another ETag.`);
    if (part.size < LIMITS.partBytesMin && index < parts.length - 1) throw new S3Error('EntityTooSmall', `Part ${number} is smaller than 5 MiB.`);
  }
  const object = await store.completeUpload(id, parts);
  return xmlReply('CompleteMultipartUploadResult', { Location: `/${name}`, Bucket: bucket, Key: key, ETag: `"${object.etag}"` }, versionHeaders(object));
}

export async function abortUpload(request: S3Request): Promise<Reply> {
  await request.store.abortUpload(uploadOf(request));
  return { status: 204 };
}

export function listParts(request: S3Request): Reply {
  const id = uploadOf(request);
  const [marker, limit] = [request.count('part-number-marker', 0), pageSize(request, 'max-parts')];
  const rest = request.store.parts(id).filter(({ number }) => number > marker);
  const parts = rest.slice(0, limit);
  return xmlReply('ListPartsResult', {
    Bucket: request.bucket,
    Key: request.key,
    UploadId: id.upload,
    ...OWNERSHIP,
    PartNumberMarker: marker,
    NextPartNumberMarker: parts.at(-1)?.number,
    MaxParts: limit,
    IsTruncated: rest.length > limit,
    Part: parts.map(({ number, etag, size, storedAt }) => ({
      PartNumber: number,
      ETag: `"${etag}"`,
      Size: size,
      LastModified: new Date(storedAt).toISOString(),
    })),
  });
}

export function listUploads(request: S3Request): Reply {
  const { store, bucket, query } = request;
  const [prefix = '', delimiter = '', marker = '', idMarker = ''] = ['prefix', 'delimiter', 'key-marker', 'upload-id-marker'].map((name) =>
    checkKey(query.get(name) ?? ''),
  );
  const [encode, limit] = [keyEncoder(request), pageSize(request, 'max-uploads')];
  const rest = store
    .uploads(`${bucket}/${prefix}`)
    .map(({ name, upload, startedAt }) => {
      const key = name.slice(bucket.length + 1);
      const end = delimiter === '' ? -1 : key.indexOf(delimiter, prefix.length);
      return end < 0 ? { key, upload, startedAt } : { key: key.slice(0, end + delimiter.length), upload: '', startedAt };
    })
    .filter(({ key, upload }, index, all) => upload !== '' || key !== all[index - 1]?.key)
    .filter(({ key, upload }) => (key === marker ? idMarker !== '' && upload > idMarker : Buffer.compare(Buffer.from(key), Buffer.from(marker)) > 0));
  const page = rest.slice(0, limit);
  return xmlReply('ListMultipartUploadsResult', {
    Bucket: bucket,
    Prefix: encode(prefix),
    Delimiter: encode(delimiter) || undefined,
    EncodingType: query.get('encoding-type'),
    KeyMarker: encode(marker),
    UploadIdMarker: idMarker,
    NextKeyMarker: encode(page.at(-1)?.key ?? ''),
    NextUploadIdMarker: page.at(-1)?.upload,
    MaxUploads: limit,
    IsTruncated: rest.length > limit,
    Upload: page.flatMap(({ key, upload, startedAt }) =>
      upload === '' ? [] : { Key: encode(key), UploadId: upload, ...OWNERSHIP, Initiated: new Date(startedAt).toISOString() },
    ),
    CommonPrefixes: page.flatMap(({ key, upload }) => (upload === '' ? { Prefix: encode(key) } : [])),
  });
}

function uploadOf({ store, name, query }: S3Request): UploadId {
  const id = { name, upload: query.get('uploadId') ?? '' };
  if (!store.hasUpload(id)) throw new S3Error('NoSuchUpload', 'The upload does not exist. It may have been completed or aborted.');
  return id;
}

function partNumber(request: S3Request): number {
  const number = request.count('partNumber', 0);
  if (number < 1 || number > OBJECT_LIMITS.partsMax) throw new S3Error('InvalidArgument', `partNumber must be between 1 and ${OBJECT_LIMITS.partsMax}.`);
  return number;
}

function pageSize(request: S3Request, parameter: string): number {
  return Math.min(OBJECT_LIMITS.pageEntriesMax, request.count(parameter, OBJECT_LIMITS.pageEntriesMax));
}
