/** Multipart uploads. Parts are stored like objects, so an upload can continue on any node. */
import { hash, randomBytes } from 'node:crypto';
import type { ObjectInfo } from '#agent/features/storage/objects/public/object-info.ts';
import { OBJECT_LIMITS } from '#agent/features/storage/objects/public/limits.ts';
import type { ObjectStore } from '#agent/features/storage/objects/public/interface.ts';
import type { Part, UploadId } from '#agent/features/storage/objects/public/store-types.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { type Attributes, attributesOf, type StoredChecksum } from './attributes.ts';
import {
  askedAlgorithm,
  BodyChecksum,
  checksumElement,
  checksumFields,
  checksumHeaders,
  checksumType,
  isCrc,
  joinChecksums,
  statedChecksum,
} from './checksums.ts';
import { S3_LIMITS as LIMITS } from './public/limits.ts';
import { keyEncoder } from './listings.ts';
import { metadataOf } from './metadata.ts';
import { copySource, givenAttributes } from './objects.ts';
import { OWNER } from './ownership.ts';
import { checkKey, type Reply, type S3Request, xmlReply } from './request.ts';
import { S3Error } from './public/s3-error.ts';
import { versionHeaders, versionIdOf, writeVersion } from './versions.ts';
import { childrenOf, readXml, textOf } from './xml.ts';

const OWNERSHIP = { Initiator: OWNER, Owner: OWNER, StorageClass: 'STANDARD' };

export async function createUpload(request: S3Request): Promise<Reply> {
  const { store, name, bucket, key, headers } = request;
  const algorithm = askedAlgorithm(headers);
  const isComposite =
    (headers.get('x-amz-checksum-type') ?? (algorithm === 'crc64nvme' ? 'FULL_OBJECT' : 'COMPOSITE')) === 'COMPOSITE';
  if (algorithm !== undefined && !isComposite && !isCrc(algorithm))
    throw new S3Error('InvalidRequest', 'Only a CRC can cover the full object.');
  const checksum = algorithm === undefined ? undefined : { algorithm, isComposite, value: '' };
  const attributes = { ...givenAttributes(request), checksum };
  // S3 lists the uploads of a key by age, and pages them by id.
  const upload = systemClock.wall().toString(16).padStart(12, '0') + randomBytes(10).toString('hex');
  await store.beginUpload({ name, upload }, { metadata: metadataOf(headers), attributes: () => attributes });
  const stated = checksum && {
    'x-amz-checksum-algorithm': checksum.algorithm.toUpperCase(),
    'x-amz-checksum-type': checksumType(checksum),
  };
  return xmlReply('InitiateMultipartUploadResult', { Bucket: bucket, Key: key, UploadId: upload }, stated);
}

export async function uploadPart(request: S3Request): Promise<Reply> {
  const { store, headers } = request;
  const id = uploadOf(request);
  const checksum = new BodyChecksum(headers, planOf(store, id).checksum?.algorithm);
  const options = { verify: request.verifyMd5, attributes: (): Attributes => ({ checksum: checksum.result }) };
  const { etag } = await store.putPart(id, partNumber(request), request.body(checksum), options);
  return { headers: { etag: `"${etag}"`, ...checksumHeaders(checksum.result) } };
}

export async function copyPart(request: S3Request): Promise<Reply> {
  const { store, headers } = request;
  const id = uploadOf(request);
  const source = copySource(request);
  const range = headers.get('x-amz-copy-source-range');
  const [, first = NaN, last = NaN] =
    range === undefined ? [0, 0, source.size - 1] : (/^bytes=(\d+)-(\d+)$/.exec(range) ?? []).map(Number);
  if (range !== undefined && !(first <= last))
    throw new S3Error('InvalidArgument', 'x-amz-copy-source-range must be bytes=FIRST-LAST.');
  if (last >= source.size) throw new S3Error('InvalidRange', `The source has ${source.size} bytes.`);
  const checksum = new BodyChecksum(new Map(), planOf(store, id).checksum?.algorithm);
  const body = checksum.of(store.read(source, first, last - first + 1));
  const { etag, storedAt } = await store.putPart(id, partNumber(request), body, {
    attributes: (): Attributes => ({ checksum: checksum.result }),
  });
  const result = {
    ETag: `"${etag}"`,
    LastModified: new Date(storedAt).toISOString(),
    ...checksumFields(checksum.result),
    ChecksumType: undefined,
  };
  return xmlReply('CopyPartResult', result, { 'x-amz-copy-source-version-id': versionIdOf(store, source) });
}

/** Completes a multipart upload. A client that lost the reply may repeat the request, and gets the same object. */
export async function completeUpload(request: S3Request): Promise<Reply> {
  const { store, bucket, key, name, query, headers } = request;
  const upload = query.get('uploadId') ?? '';
  // Here the checksum headers describe the object, not the request's body.
  const text = await request.text(new BodyChecksum(new Map()));
  const completed = store.versions(name).find((object) => attributesOf(store, object).upload === upload);
  if (completed === undefined) uploadOf(request);
  const listed = childrenOf(readXml(text, 'CompleteMultipartUpload'), 'Part').map((part) => ({
    number: Number(textOf(part, 'PartNumber')),
    etag: (textOf(part, 'ETag') ?? '').replaceAll('"', ''),
    checksumOf: (algorithm: string) => textOf(part, checksumElement(algorithm)),
  }));
  if (listed.length === 0) throw new S3Error('MalformedXML', 'The upload needs at least one part.');
  const etag = `${hash('md5', Buffer.from(listed.map((part) => part.etag).join(''), 'hex'))}-${listed.length}`;
  const object = completed?.etag === etag ? completed : await join(store, uploadOf(request), listed, headers);
  const result = {
    Location: `/${name}`,
    Bucket: bucket,
    Key: key,
    ETag: `"${object.etag}"`,
    ...checksumFields(attributesOf(store, object).checksum),
  };
  return xmlReply('CompleteMultipartUploadResult', result, versionHeaders(store, object));
}

interface ListedPart extends Part {
  readonly checksumOf: (algorithm: string) => string | undefined;
}

function join(
  store: ObjectStore,
  id: UploadId,
  listed: readonly ListedPart[],
  headers: ReadonlyMap<string, string>,
): Promise<ObjectInfo> {
  // Of a part that is listed twice in a row, the later entry counts.
  const wanted = listed.filter(({ number }, index) => number !== listed[index + 1]?.number);
  if (wanted.some(({ number }, index) => number <= (wanted[index - 1]?.number ?? -1)))
    throw new S3Error('InvalidPartOrder', 'The parts must be in ascending order.');
  const stored = new Map(store.parts(id).map((part) => [part.number, part]));
  const parts = wanted.map(({ number, etag, checksumOf }, index) => {
    const part = stored.get(number);
    if (part?.etag !== etag) throw new S3Error('InvalidPart', `Part ${number} is missing or has another ETag.`);
    if (part.size < LIMITS.partBytesMin && index < wanted.length - 1)
      throw new S3Error('EntityTooSmall', `Part ${number} is smaller than 5 MiB.`);
    const { checksum } = attributesOf(store, part);
    if (checksum && (checksumOf(checksum.algorithm) ?? checksum.value) !== checksum.value)
      throw new S3Error('InvalidPart', `Part ${number} has another checksum.`);
    return { ...part, checksum };
  });
  const size = parts.reduce((sum, part) => sum + part.size, 0);
  if (Number(headers.get('x-amz-mp-object-size') ?? size) !== size)
    throw new S3Error('InvalidRequest', `The parts have ${size} bytes together.`);
  const plan = planOf(store, id);
  const checksum = checksumOfParts(parts, plan.checksum, headers);
  const runs: [size: number, count: number][] = [];
  for (const part of parts) {
    const last = runs.at(-1);
    if (last?.[0] === part.size) last[1] += 1;
    else runs.push([part.size, 1]);
  }
  const attributes: Attributes = {
    ...plan,
    upload: id.upload,
    checksum,
    partSizes: runs.length <= LIMITS.recordedPartsMax ? runs : undefined,
    partChecksums:
      checksum && parts.length <= LIMITS.recordedPartsMax ? parts.map((part) => part.checksum?.value ?? '') : undefined,
  };
  return writeVersion(
    store,
    id.name,
    () => attributes,
    (options) => store.completeUpload(id, parts, false, options),
  );
}

function checksumOfParts(
  parts: readonly { readonly size: number; readonly checksum: StoredChecksum | undefined }[],
  planned: StoredChecksum | undefined,
  headers: ReadonlyMap<string, string>,
): StoredChecksum | undefined {
  const stated = statedChecksum(headers);
  const kind =
    planned ??
    (stated && { algorithm: stated.algorithm, isComposite: stated.value.includes('-') || !isCrc(stated.algorithm) });
  const sums = parts.flatMap(({ size, checksum }) =>
    checksum && checksum.algorithm === kind?.algorithm ? { size, value: checksum.value } : [],
  );
  const checksum = kind && sums.length === parts.length ? { ...kind, value: joinChecksums(kind, sums) } : undefined;
  if (stated === undefined) return checksum;
  if (checksum?.algorithm !== stated.algorithm)
    throw new S3Error('InvalidRequest', `The parts were not uploaded with the checksum ${stated.algorithm}.`);
  if (![checksum.value, checksum.value.replace(/-\d+$/, '')].includes(stated.value))
    throw new S3Error('BadDigest', `The parts do not match the checksum ${stated.algorithm}.`);
  return checksum;
}

/** The attributes that the upload was created with. */
function planOf(store: ObjectStore, id: UploadId): Attributes {
  return attributesOf(store, { version: store.uploadVersion(id) });
}

export async function abortUpload(request: S3Request): Promise<Reply> {
  await request.store.abortUpload(uploadOf(request));
  return { status: 204 };
}

export function listParts(request: S3Request): Reply {
  const id = uploadOf(request);
  const marker = request.count('part-number-marker', 0);
  const limit = pageSize(request, 'max-parts');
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
    Part: parts.map(({ number, version, etag, size, storedAt }) => ({
      ...checksumFields(attributesOf(request.store, { version }).checksum),
      ChecksumType: undefined,
      PartNumber: number,
      ETag: `"${etag}"`,
      Size: size,
      LastModified: new Date(storedAt).toISOString(),
    })),
  });
}

export function listUploads(request: S3Request): Reply {
  const { store, bucket, query } = request;
  const [prefix = '', delimiter = '', marker = '', idMarker = ''] = [
    'prefix',
    'delimiter',
    'key-marker',
    'upload-id-marker',
  ].map((name) => checkKey(query.get(name) ?? ''));
  const encode = keyEncoder(request);
  const limit = pageSize(request, 'max-uploads');
  const rest = store
    .uploads(`${bucket}/${prefix}`)
    .map(({ name, upload, startedAt }) => {
      const key = name.slice(bucket.length + 1);
      const end = delimiter === '' ? -1 : key.indexOf(delimiter, prefix.length);
      return end < 0
        ? { key, upload, startedAt }
        : { key: key.slice(0, end + delimiter.length), upload: '', startedAt };
    })
    .filter(({ key, upload }, index, all) => upload !== '' || key !== all[index - 1]?.key)
    .filter(({ key, upload }) =>
      key === marker ? idMarker !== '' && upload > idMarker : Buffer.compare(Buffer.from(key), Buffer.from(marker)) > 0,
    );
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
      upload === ''
        ? []
        : { Key: encode(key), UploadId: upload, ...OWNERSHIP, Initiated: new Date(startedAt).toISOString() },
    ),
    CommonPrefixes: page.flatMap(({ key, upload }) => (upload === '' ? { Prefix: encode(key) } : [])),
  });
}

function uploadOf({ store, name, query }: S3Request): UploadId {
  const id = { name, upload: query.get('uploadId') ?? '' };
  if (!store.hasUpload(id))
    throw new S3Error('NoSuchUpload', 'The upload does not exist. It may have been completed or aborted.');
  return id;
}

function partNumber(request: S3Request): number {
  const number = request.count('partNumber', 0);
  if (number < 1 || number > OBJECT_LIMITS.partsMax)
    throw new S3Error('InvalidArgument', `partNumber must be between 1 and ${OBJECT_LIMITS.partsMax}.`);
  return number;
}

function pageSize(request: S3Request, parameter: string): number {
  return Math.min(OBJECT_LIMITS.pageEntriesMax, request.count(parameter, OBJECT_LIMITS.pageEntriesMax));
}
