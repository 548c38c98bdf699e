/** AWS Signature Version 2, which boto3 and s3cmd still use for presigned URLs and forms. */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { Key, KeyFinder } from './credentials.ts';
import { S3Error } from './public/s3-error.ts';
import type { Target } from './target.ts';

/** The parameters that the signature covers. It includes all that select another operation on an object. */
const SUBRESOURCE =
  /^(?:acl|attributes|cors|delete|lifecycle|location|partNumber|policy|response-.*|tagging|uploadId|uploads|versionId|versioning|versions)$/;

export function verifyV2({ secretAccessKey }: Key, texts: readonly string[], signature: string): void {
  const given = Buffer.from(signature);
  const matches = (text: string): boolean => {
    const expected = Buffer.from(createHmac('sha1', secretAccessKey).update(text).digest('base64'));
    return expected.length === given.length && timingSafeEqual(expected, given);
  };
  if (!texts.some(matches))
    throw new S3Error('SignatureDoesNotMatch', 'The signature does not match. Check the secret key.');
}

export async function authenticateUrlV2(
  { method, url = '', headers }: Pick<IncomingMessage, 'method' | 'url' | 'headers'>,
  { segments, query }: Target,
  findKey: KeyFinder,
  now: number,
): Promise<Key> {
  const key = await findKey(query.get('AWSAccessKeyId') ?? '');
  const expires = query.get('Expires') ?? '';
  if (!(1_000 * Number(expires) >= now)) throw new S3Error('AccessDenied', 'Request has expired');
  const byName = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number => (a < b ? -1 : 1);
  const amz = new Map(
    [...Object.entries(headers), ...query].map(([name, value]) => [name.toLowerCase(), String(value)]),
  );
  const lines = [...amz]
    .filter(([name]) => name.startsWith('x-amz-'))
    .sort(byName)
    .map(([name, value]) => `${name}:${value.trim()}`);
  const parameters = [...query]
    .filter(([name]) => SUBRESOURCE.test(name))
    .sort(byName)
    .map(([name, value]) => (value === '' ? name : `${name}=${value}`));
  const [path = ''] = url.split('?');
  const resources = (segments.length === 1 ? [path, `${path}/`] : [path]).map(
    (each) => each + (parameters.length === 0 ? '' : `?${parameters.join('&')}`),
  );
  const head = [method, headers['content-md5'], headers['content-type'], expires, ...lines].join('\n');
  verifyV2(
    key,
    resources.map((resource) => `${head}\n${resource}`),
    (query.get('Signature') ?? '').replaceAll(' ', '+'),
  );
  return key;
}
