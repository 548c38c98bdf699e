/** Between HTTP headers and an object's metadata. Standard headers are stored as `http:NAME`, which no header name can collide with. */
import type { ObjectInfo } from '#agent/features/storage/objects/public/object-info.ts';
import { OBJECT_LIMITS } from '#agent/features/storage/objects/public/limits.ts';
import type { S3Request } from './request.ts';
import { S3Error } from './public/s3-error.ts';
import { versionHeaders } from './versions.ts';

export const STORED_HEADERS = [
  'content-type',
  'content-encoding',
  'content-disposition',
  'content-language',
  'cache-control',
  'expires',
];
const USER_PREFIX = 'x-amz-meta-';

export function metadataOf(headers: ReadonlyMap<string, string>): Record<string, string> {
  const entries = [...headers].flatMap(([name, value]): [string, string][] => {
    if (name.startsWith(USER_PREFIX)) return [[name.slice(USER_PREFIX.length), value]];
    if (!STORED_HEADERS.includes(name)) return [];
    const kept = name === 'content-encoding' ? value.replace(/^(?:aws-chunked,? *)+|,? *aws-chunked$/, '') : value;
    return kept === '' ? [] : [[`http:${name}`, kept]];
  });
  if (Buffer.byteLength(entries.flat().join('')) > OBJECT_LIMITS.metadataBytesMax)
    throw new S3Error('MetadataTooLarge', `Metadata has at most ${OBJECT_LIMITS.metadataBytesMax} bytes.`);
  return Object.fromEntries(entries);
}

export function objectHeaders(object: ObjectInfo, { store, query }: S3Request): Record<string, string | number> {
  const headers = versionHeaders(store, object);
  headers['last-modified'] = new Date(object.storedAt).toUTCString();
  headers['accept-ranges'] = 'bytes';
  headers['content-type'] = 'application/octet-stream';
  for (const [name, value] of Object.entries(object.metadata))
    if (/^[\w!#$%&'*+.^`|~-]+$/.test(name)) headers[USER_PREFIX + name] = headerValue(value);
  for (const name of STORED_HEADERS) {
    const value = query.get(`response-${name}`) ?? object.metadata[`http:${name}`];
    if (value !== undefined) headers[name] = headerValue(value);
  }
  return headers;
}

/** Returns text as a header value. Text that a header cannot carry is encoded as in RFC 2047, as S3 does. */
function headerValue(text: string): string {
  return /^[\t -~\u0080-\u00FF]*$/.test(text) ? text : `=?UTF-8?B?${Buffer.from(text).toString('base64')}?=`;
}
