/** AWS Signature Version 4, in the Authorization header, a presigned URL or a form. */
import { createHmac, hash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { assert } from '#core/errors/assert.ts';
import type { Credentials, Key, KeyFinder } from './credentials.ts';
import { S3_LIMITS as LIMITS } from './public/limits.ts';
import { S3Error } from './public/s3-error.ts';
import { authenticateUrlV2, verifyV2 } from './signature-v2.ts';
import { encode, type Target } from './target.ts';

const ALGORITHM = 'AWS4-HMAC-SHA256';
export const UNSIGNED_PAYLOAD = 'UNSIGNED-PAYLOAD';

export interface Signed {
  /** The access key that signed the request, or undefined if it is unsigned. */
  readonly key: Key | undefined;
  /** A SHA-256 in hex, or the name of a payload format. */
  readonly payload: string;
  /** Checks the next signature in the chain that begins with the request's. */
  verifyNext(kind: 'PAYLOAD' | 'TRAILER', hashes: string, signature: string): void;
}

const signingKeys = new WeakMap<Credentials, { readonly scope: string; readonly key: Buffer }>();

const CREDENTIAL = /^([^/]*)\/((\d{8})\/[^/]*\/s3\/aws4_request)$/;

export async function authenticate(
  request: Pick<IncomingMessage, 'method' | 'url' | 'headers' | 'headersDistinct'>,
  target: Target,
  findKey: KeyFinder,
  now: number,
): Promise<Signed> {
  const { headers } = request;
  if (headers.authorization === undefined && !target.query.has('X-Amz-Algorithm')) {
    const key = target.query.has('Signature') ? await authenticateUrlV2(request, target, findKey, now) : undefined;
    return {
      key,
      payload: UNSIGNED_PAYLOAD,
      verifyNext: () => assert(false, 'an unsigned payload has no chunk signatures'),
    };
  }
  const { credential, signedHeaders, signature, date, payload, expiresMs } = claimOf(headers, target);
  const [, accessKeyId, scope = '', day = ''] = CREDENTIAL.exec(credential) ?? [];
  const time = Date.parse(date.replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/, '$1-$2-$3T$4:$5:$6Z'));
  if (accessKeyId === undefined || Number.isNaN(time) || !date.startsWith(day))
    throw new S3Error('AuthorizationHeaderMalformed', 'The credential scope or x-amz-date is malformed.');
  const credentials = await findKey(accessKeyId);
  if (expiresMs !== undefined && now > time + expiresMs) throw new S3Error('AccessDenied', 'Request has expired');
  if ((expiresMs === undefined ? Math.abs(time - now) : time - now) > LIMITS.clockSkewMsMax)
    throw new S3Error(
      'RequestTimeTooSkewed',
      `The request is dated ${date}, and this node's clock says ${new Date(now).toISOString()}.`,
    );
  const names = signedHeaders.split(';');
  const unsigned = Object.keys(headers).find(
    (name) => (name === 'host' || name.startsWith('x-amz-')) && !names.includes(name),
  );
  if (unsigned !== undefined) throw new S3Error('AccessDenied', `The header ${unsigned} is not signed.`);

  const key = signingKey(credentials, scope);
  const verify = (kind: string, lines: string, given: string): void =>
    verifyV4(key, `${kind}\n${date}\n${scope}\n${lines}`, given);
  const query = [...target.query].filter(([name]) => name !== 'X-Amz-Signature').map((pair) => pair.map(encode));
  const canonical = [
    request.method,
    `/${target.segments.map(encode).join('/')}`,
    query
      .sort(([a = ''], [b = '']) => (a < b ? -1 : 1))
      .map((pair) => pair.join('='))
      .join('&'),
    ...names.map((name) => `${name}:${(request.headersDistinct[name] ?? []).join(',').replaceAll(/[ \t]+/g, ' ')}`),
    '',
    signedHeaders,
    payload,
  ];
  // Node reads header bytes as Latin-1.
  verify(ALGORITHM, hash('sha256', Buffer.from(canonical.join('\n'), 'latin1')), signature);
  let previous = signature;
  return {
    key: credentials,
    payload,
    verifyNext: (kind, hashes, given) => {
      verify(`${ALGORITHM}-${kind}`, `${previous}\n${hashes}`, given);
      previous = given;
    },
  };
}

/**
 * Verifies the signature of a POST form, which covers only its policy, and returns the key. The form's field names must
 * be in lower case.
 */
export async function authenticateForm(form: ReadonlyMap<string, string>, findKey: KeyFinder): Promise<Key> {
  const [policy, idV2, signatureV2, credential, signature] = [
    'policy',
    'awsaccesskeyid',
    'signature',
    'x-amz-credential',
    'x-amz-signature',
  ].map((name) => form.get(name));
  const [, id = idV2, scope] = CREDENTIAL.exec(credential ?? '') ?? [];
  if (id === undefined && policy === undefined) throw new S3Error('AccessDenied', 'The form is not signed.');
  const given = scope === undefined ? signatureV2 : signature;
  if (id === undefined || policy === undefined || given === undefined)
    throw new S3Error('InvalidArgument', 'The form needs a credential, a policy and a signature.');
  const key = await findKey(id);
  if (scope === undefined) verifyV2(key, [policy], given);
  else verifyV4(signingKey(key, scope), policy, given);
  return key;
}

function verifyV4(key: Buffer, text: string, given: string): void {
  if (
    !/^[0-9a-f]{64}$/.test(given) ||
    !timingSafeEqual(createHmac('sha256', key).update(text).digest(), Buffer.from(given, 'hex'))
  )
    throw new S3Error('SignatureDoesNotMatch', 'The signature does not match. Check the secret key.');
}

interface Claim {
  readonly credential: string;
  readonly signedHeaders: string;
  readonly signature: string;
  readonly date: string;
  readonly payload: string;
  readonly expiresMs?: number;
}

function claimOf(headers: IncomingMessage['headers'], { query }: Target): Claim {
  const { authorization } = headers;
  if (authorization === undefined && query.get('X-Amz-Algorithm') === ALGORITHM) {
    const field = (name: string): string => query.get(`X-Amz-${name}`) ?? '';
    const expiresMs = 1_000 * Number(field('Expires'));
    if (!(expiresMs > 0 && expiresMs <= LIMITS.presignedMsMax))
      throw new S3Error('AccessDenied', 'X-Amz-Expires must be between 1 second and 7 days.');
    const payload = field('Content-Sha256') || UNSIGNED_PAYLOAD;
    return {
      credential: field('Credential'),
      signedHeaders: field('SignedHeaders'),
      signature: field('Signature'),
      date: field('Date'),
      payload,
      expiresMs,
    };
  }
  if (authorization?.startsWith(`${ALGORITHM} `) !== true)
    throw new S3Error(
      'InvalidRequest',
      `The authorization mechanism you have provided is not supported. Please use ${ALGORITHM}.`,
    );
  const [credential = '', signedHeaders = '', signature = ''] = [
    /Credential=([^,\s]+)/,
    /SignedHeaders=([^,\s]+)/,
    /Signature=([^,\s]+)/,
  ].map((pattern) => pattern.exec(authorization)?.[1]);
  const payload = headers['x-amz-content-sha256'];
  if (typeof payload !== 'string')
    throw new S3Error('InvalidRequest', 'Missing required header for this request: x-amz-content-sha256');
  return { credential, signedHeaders, signature, date: String(headers['x-amz-date']), payload };
}

function signingKey(credentials: Credentials, scope: string): Buffer {
  const known = signingKeys.get(credentials);
  if (known?.scope === scope) return known.key;
  const key = scope
    .split('/')
    .reduce<Buffer>(
      (last, part) => createHmac('sha256', last).update(part).digest(),
      Buffer.from(`AWS4${credentials.secretAccessKey}`),
    );
  signingKeys.set(credentials, { scope, key });
  return key;
}
