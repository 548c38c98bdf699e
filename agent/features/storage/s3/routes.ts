/** The supported operations. A parameter that an operation does not list is refused, because it may select another one. */
import { getAcl, isPublic, putAcl } from './acl.ts';
import { createBucket, deleteBucket, getVersioning, listBuckets, putVersioning, requireBucket } from './buckets.ts';
import { changeCors, getCors } from './cors.ts';
import { checkAccess } from './credentials.ts';
import { changeExpiryRules, getExpiryRules } from './expiry-rules.ts';
import { refuseUnsupported } from './headers.ts';
import { listObjects, listObjectsV2, listVersions } from './listings.ts';
import { STORED_HEADERS } from './metadata.ts';
import {
  abortUpload,
  completeUpload,
  copyPart,
  createUpload,
  listParts,
  listUploads,
  uploadPart,
} from './multipart.ts';
import { copyObject, deleteObject, deleteObjects, getObject, getObjectAttributes, putObject } from './objects.ts';
import { type Reply, type S3Request, xmlReply } from './request.ts';
import { notImplemented } from './public/s3-error.ts';
import { changeBucketTags, changeObjectTags, getBucketTags, getObjectTags } from './tags.ts';

interface Route {
  /** The parameters or headers that select this route among those of one method and level. */
  readonly when?: readonly string[];
  readonly accepts?: readonly string[];
  /** Set if the handler creates the bucket or checks its existence itself, so the dispatcher does not. */
  readonly checksBucket?: true;
  /**
   * The access that the route needs. By default, GET and HEAD read and other methods write. `public` needs no key if
   * the ACL allows it.
   */
  readonly need?: 'public' | 'configure';
  readonly run: (request: S3Request) => Promise<Reply> | Reply;
}

/** Parameters that never select an operation. Signature Version 2 repeats two headers among them. */
const ALWAYS = ['x-id', 'AWSAccessKeyId', 'Expires', 'Signature', 'content-type', 'content-md5'];
const LISTING = ['prefix', 'delimiter', 'encoding-type'];
const VERSION = ['versionId'];

const read: Route = {
  accepts: [...VERSION, 'partNumber', ...STORED_HEADERS.map((name) => `response-${name}`)],
  checksBucket: true,
  need: 'public',
  run: getObject,
};
const objectTags: Route = { when: ['tagging'], accepts: VERSION, run: changeObjectTags };
const bucketSettings: readonly Route[] = [
  { when: ['tagging'], run: changeBucketTags },
  { when: ['cors'], run: changeCors },
  { when: ['lifecycle'], need: 'configure', run: changeExpiryRules },
];

const ROUTES: Readonly<Record<string, readonly Route[]>> = {
  'GET service': [
    { accepts: ['max-buckets', 'continuation-token', 'prefix', 'bucket-region'], checksBucket: true, run: listBuckets },
  ],
  'HEAD bucket': [{ need: 'public', run: () => ({}) }],
  'GET bucket': [
    { when: ['location'], run: () => xmlReply('LocationConstraint', '') },
    { when: ['versioning'], run: getVersioning },
    { when: ['acl'], run: getAcl },
    { when: ['tagging'], run: getBucketTags },
    { when: ['cors'], run: getCors },
    { when: ['lifecycle'], run: getExpiryRules },
    { when: ['versions'], accepts: [...LISTING, 'max-keys', 'key-marker', 'version-id-marker'], run: listVersions },
    { when: ['uploads'], accepts: [...LISTING, 'max-uploads', 'key-marker', 'upload-id-marker'], run: listUploads },
    {
      when: ['list-type'],
      accepts: [...LISTING, 'max-keys', 'continuation-token', 'start-after', 'fetch-owner'],
      need: 'public',
      run: listObjectsV2,
    },
    { accepts: [...LISTING, 'max-keys', 'marker'], need: 'public', run: listObjects },
  ],
  'PUT bucket': [
    { when: ['versioning'], run: putVersioning },
    { when: ['acl'], need: 'configure', run: putAcl },
    ...bucketSettings,
    { checksBucket: true, run: createBucket },
  ],
  'POST bucket': [{ when: ['delete'], run: deleteObjects }],
  'DELETE bucket': [...bucketSettings, { run: deleteBucket }],
  'HEAD object': [read],
  'GET object': [
    { when: ['uploadId'], accepts: ['max-parts', 'part-number-marker'], run: listParts },
    { when: ['tagging'], accepts: VERSION, run: getObjectTags },
    { when: ['acl'], accepts: VERSION, run: getAcl },
    { when: ['attributes'], accepts: VERSION, run: getObjectAttributes },
    read,
  ],
  'PUT object': [
    objectTags,
    { when: ['acl'], accepts: VERSION, run: putAcl },
    { when: ['uploadId', 'x-amz-copy-source'], accepts: ['partNumber'], run: copyPart },
    { when: ['uploadId'], accepts: ['partNumber'], run: uploadPart },
    { when: ['x-amz-copy-source'], run: copyObject },
    { run: putObject },
  ],
  'POST object': [
    { when: ['uploads'], run: createUpload },
    { when: ['uploadId'], run: completeUpload },
  ],
  'DELETE object': [objectTags, { when: ['uploadId'], run: abortUpload }, { accepts: VERSION, run: deleteObject }],
};

export function dispatch(request: S3Request): Promise<Reply> | Reply {
  const { method, store, bucket, key, query, headers, signer } = request;
  const level = bucket === '' ? 'service' : key === '' ? 'bucket' : 'object';
  // Only signed headers may select an operation.
  const isGiven = (name: string): boolean => (name.startsWith('x-amz-') ? headers : query).has(name);
  const route = ROUTES[`${method} ${level}`]?.find(({ when = [] }) => when.every(isGiven));
  if (route === undefined) throw notImplemented(`this ${method} request`);
  const { when = [], accepts = [], need } = route;
  const isReading = method === 'GET' || method === 'HEAD';
  if (signer === undefined && bucket !== '') requireBucket(store, bucket);
  const isOpen =
    signer === undefined &&
    need === 'public' &&
    ![...query.keys()].some((name) => /^(?:versionId|response-)/.test(name)) &&
    isPublic(request);
  if (!isOpen) checkAccess(signer, bucket, need === 'configure' ? need : isReading ? 'read' : 'write');
  const unknown = [...query.keys()].find((name) => ![ALWAYS, when, accepts].some((names) => names.includes(name)));
  if (unknown !== undefined) throw notImplemented(`the parameter ${unknown} in this request`);
  refuseUnsupported(headers);
  if (!isReading && ['if-match', 'if-none-match', 'if-unmodified-since'].some((name) => headers.has(name)))
    throw notImplemented('conditional writes, because two nodes could both accept one');
  if (route.checksBucket !== true) requireBucket(store, bucket);
  return route.run(request);
}
