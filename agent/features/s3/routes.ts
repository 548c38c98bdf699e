/** The supported operations. A parameter or `x-amz-` header that an operation does not list is refused, so nothing is silently ignored. */
import { createBucket, deleteBucket, listBuckets, putVersioning, requireBucket } from './buckets.ts';
import { CHECKSUMS } from './checksums.ts';
import { listObjects, listObjectsV2, listVersions } from './listings.ts';
import { STORED_HEADERS } from './metadata.ts';
import { abortUpload, completeUpload, copyPart, createUpload, listParts, listUploads, uploadPart } from './multipart.ts';
import { copyObject, deleteObject, deleteObjects, getObject, putObject } from './objects.ts';
import { type Reply, type S3Request, xmlReply } from './request.ts';
import { notImplemented } from './s3-error.ts';

interface Route {
  /** The parameter or header that selects it among the routes of one method and level. */
  readonly when?: readonly string[];
  readonly accepts?: readonly string[];
  /** It creates the bucket, or looks for it only when it has to. */
  readonly checksBucket?: true;
  readonly run: (request: S3Request) => Promise<Reply> | Reply;
}

const amz = (...names: readonly string[]): string[] => names.map((name) => `x-amz-${name}`);
const CONDITIONS = ['if-match', 'if-none-match', 'if-modified-since', 'if-unmodified-since'];
const SOURCE_CONDITIONS = amz(...CONDITIONS.map((name) => `copy-source-${name}`));
const SIGNATURE = amz('date', 'content-sha256', 'algorithm', 'credential', 'expires', 'signedheaders', 'signature');
const ALWAYS = new Set(['x-id', ...SIGNATURE, ...amz('user-agent', 'api-version', 'decoded-content-length', 'trailer', 'sdk-checksum-algorithm')]);
const BODY = [...CHECKSUMS.keys()];
const METADATA = 'x-amz-meta-*';
const LISTING = ['prefix', 'delimiter', 'encoding-type'];
/** Values that ask for what the store does anyway. */
const DEFAULTS: Readonly<Record<string, readonly string[]>> = {
  'x-amz-acl': ['', 'private', 'bucket-owner-full-control'],
  'x-amz-storage-class': ['', 'STANDARD'],
  'x-amz-bucket-object-lock-enabled': ['false'],
  'x-amz-tagging-directive': ['COPY'],
};

const read: Route = {
  accepts: ['versionId', 'if-range', 'x-amz-checksum-mode', ...CONDITIONS, ...STORED_HEADERS.map((name) => `response-${name}`)],
  checksBucket: true,
  run: getObject,
};

const ROUTES: Readonly<Record<string, readonly Route[]>> = {
  'GET service': [{ checksBucket: true, run: listBuckets }],
  'HEAD bucket': [{ run: () => ({}) }],
  'GET bucket': [
    { when: ['location'], run: () => xmlReply('LocationConstraint', '') },
    { when: ['versioning'], run: () => xmlReply('VersioningConfiguration', { Status: 'Enabled' }) },
    { when: ['versions'], accepts: [...LISTING, 'max-keys', 'key-marker', 'version-id-marker'], run: listVersions },
    { when: ['uploads'], accepts: [...LISTING, 'max-uploads', 'key-marker', 'upload-id-marker'], run: listUploads },
    { when: ['list-type'], accepts: [...LISTING, 'max-keys', 'continuation-token', 'start-after', 'fetch-owner'], run: listObjectsV2 },
    { accepts: [...LISTING, 'max-keys', 'marker'], run: listObjects },
  ],
  'PUT bucket': [
    { when: ['versioning'], accepts: BODY, run: putVersioning },
    { accepts: BODY, checksBucket: true, run: createBucket },
  ],
  'POST bucket': [{ when: ['delete'], accepts: BODY, run: deleteObjects }],
  'DELETE bucket': [{ run: deleteBucket }],
  'HEAD object': [read],
  'GET object': [{ when: ['uploadId'], accepts: ['max-parts', 'part-number-marker'], run: listParts }, read],
  'PUT object': [
    { when: ['uploadId', 'x-amz-copy-source'], accepts: ['partNumber', 'x-amz-copy-source-range', ...SOURCE_CONDITIONS], run: copyPart },
    { when: ['uploadId'], accepts: ['partNumber', ...BODY], run: uploadPart },
    { when: ['x-amz-copy-source'], accepts: [METADATA, 'x-amz-metadata-directive', ...SOURCE_CONDITIONS], run: copyObject },
    { accepts: [METADATA, ...BODY], run: putObject },
  ],
  'POST object': [
    { when: ['uploads'], accepts: [METADATA, 'x-amz-checksum-algorithm'], run: createUpload },
    { when: ['uploadId'], run: completeUpload },
  ],
  'DELETE object': [
    { when: ['uploadId'], run: abortUpload },
    { accepts: ['versionId'], run: deleteObject },
  ],
};

export function dispatch(method: string, request: S3Request): Promise<Reply> | Reply {
  const { bucket, key, query, headers } = request;
  const level = bucket === '' ? 'service' : key === '' ? 'bucket' : 'object';
  const route = ROUTES[`${method} ${level}`]?.find(({ when = [] }) => when.every((name) => query.has(name) || headers.has(name)));
  if (route === undefined) throw notImplemented(`this ${method} request`);
  const { when = [], accepts = [] } = route;
  const isAccepted = (name: string): boolean => ALWAYS.has(name) || when.includes(name) || accepts.includes(name.startsWith('x-amz-meta-') ? METADATA : name);
  for (const name of query.keys()) if (!isAccepted(name)) throw notImplemented(`the parameter ${name} in this request`);
  for (const [name, value] of headers)
    if (/^(?:x-amz-|if-)/.test(name) && !isAccepted(name) && DEFAULTS[name]?.includes(value) !== true)
      throw notImplemented(`the header ${name} in this request`);
  if (route.checksBucket !== true) requireBucket(request.store, bucket);
  return route.run(request);
}
