/** An authenticated request, with its verified body, and the reply to it. */
import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { OBJECT_LIMITS } from '#agent/features/storage/objects/public/limits.ts';
import type { ObjectStore } from '#agent/features/storage/objects/public/interface.ts';
import { ChunkedDecoder } from './aws-chunked.ts';
import { BodyChecksum, CHECKSUMS } from './checksums.ts';
import type { Key } from './credentials.ts';
import { S3_LIMITS as LIMITS } from './public/limits.ts';
import { notImplemented, S3Error } from './public/s3-error.ts';
import { type Signed, UNSIGNED_PAYLOAD } from './signature.ts';
import type { Target } from './target.ts';
import { type Fields, renderXml } from './xml.ts';

const SIGNED_CHUNKS = ['STREAMING-AWS4-HMAC-SHA256-PAYLOAD', 'STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER'];
const UNSIGNED_CHUNKS = 'STREAMING-UNSIGNED-PAYLOAD-TRAILER';

export interface Reply {
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string | number>>;
  readonly body?: string | AsyncIterable<Uint8Array> | undefined;
}

export function xmlReply(root: string, content: Fields | string, headers: Reply['headers'] = {}): Reply {
  return { headers: { ...headers, 'content-type': 'application/xml' }, body: renderXml(root, content) };
}

export function isBucketName(name: string): boolean {
  return /^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/.test(name) && !name.includes('..');
}

export function checkLength(key: string): string {
  if (Buffer.byteLength(key) > LIMITS.keyBytesMax)
    throw new S3Error('KeyTooLongError', `A key has at most ${LIMITS.keyBytesMax} bytes.`);
  return key;
}

export function verifyMd5(headers: ReadonlyMap<string, string>, md5: string): void {
  const given = headers.get('content-md5');
  if (given === undefined) return;
  if (!/^[\w+/]{22}==$/.test(given)) throw new S3Error('InvalidDigest', 'Content-MD5 is not an MD5 in base64.');
  if (Buffer.from(given, 'base64').toString('hex') !== md5)
    throw new S3Error('BadDigest', 'The body does not match Content-MD5.');
}

/** Returns an object key if it is valid, and otherwise throws. Names in the store cannot have control characters. */
export function checkKey(key: string): string {
  checkLength(key);
  if (/[\p{Cc}\p{Cs}]/u.test(key)) throw new S3Error('InvalidArgument', 'Keys cannot contain control characters.');
  return key;
}

export class S3Request {
  readonly store: ObjectStore;
  readonly bucket: string;
  readonly key: string;
  /** The query parameters, without the `x-amz-` parameters of a presigned URL, which count as headers. */
  readonly query = new Map<string, string>();
  readonly headers = new Map<string, string>();
  readonly method: string;
  /** The access key that signed the request, or undefined if it is unsigned. */
  readonly signer: Key | undefined;
  readonly #source: IncomingMessage;
  readonly #signed: Signed;

  constructor(
    source: IncomingMessage,
    { segments: [bucket = '', ...rest], query }: Target,
    signed: Signed,
    store: ObjectStore,
  ) {
    this.#source = source;
    this.#signed = signed;
    this.method = source.method ?? '';
    this.signer = signed.key;
    this.store = store;
    this.bucket = bucket;
    this.key = checkKey(rest.join('/'));
    if ((bucket !== '' || this.key !== '') && !isBucketName(bucket))
      throw new S3Error('InvalidBucketName', 'A bucket name has 3 to 63 lower-case letters, digits, dots and hyphens.');
    for (const [name, value] of Object.entries(source.headers)) this.headers.set(name, String(value));
    for (const [name, value] of query) {
      if (!/^x-amz-/i.test(name)) this.query.set(name, value);
      // SDKs presign an upload with the checksum of the empty body that they were given.
      else if (value !== CHECKSUMS.get(name)?.().digest().toString('base64'))
        this.headers.set(name.toLowerCase(), value);
    }
  }

  /** The object's name in the store. */
  get name(): string {
    return `${this.bucket}/${this.key}`;
  }

  count(parameter: string, fallback: number): number {
    const text = this.query.get(parameter) ?? String(fallback);
    if (!/^\d{1,10}$/.test(text)) throw new S3Error('InvalidArgument', `${parameter} must be a whole number.`);
    return Number(text);
  }

  /**
   * Yields the request's body, and throws at its end unless length, signature and checksums are correct. Content-MD5 is
   * left to `verifyMd5`.
   */
  async *body(checksum = new BodyChecksum(this.headers)): AsyncGenerator<Uint8Array> {
    const { payload, verifyNext } = this.#signed;
    const isChunked = SIGNED_CHUNKS.includes(payload) || payload === UNSIGNED_CHUNKS;
    const sha256 = /^[0-9a-f]{64}$/.test(payload) ? createHash('sha256') : undefined;
    if (!isChunked && sha256 === undefined && payload !== UNSIGNED_PAYLOAD)
      throw notImplemented(`the payload format ${payload}`);
    const declared = Number(this.headers.get(isChunked ? 'x-amz-decoded-content-length' : 'content-length'));
    if (declared > OBJECT_LIMITS.objectBytesMax)
      throw new S3Error('EntityTooLarge', `An object has at most ${OBJECT_LIMITS.objectBytesMax} bytes.`);
    const decoder = isChunked ? new ChunkedDecoder(payload === UNSIGNED_CHUNKS ? undefined : verifyNext) : undefined;
    // The connection stays open after a refusal, so that the client can read it.
    const raw = this.#source.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>;
    let length = 0;
    for await (const received of raw)
      for (const piece of decoder?.push(received) ?? [received]) {
        length += piece.length;
        sha256?.update(piece);
        checksum.update(piece);
        yield piece;
      }
    const trailers = decoder?.end();
    if (!Number.isNaN(declared) && length !== declared)
      throw new S3Error('IncompleteBody', `The body has ${length} bytes instead of ${declared}.`);
    if (sha256 !== undefined && sha256.digest('hex') !== payload)
      throw new S3Error('XAmzContentSHA256Mismatch', 'The body does not match x-amz-content-sha256.');
    checksum.verify(trailers);
  }

  readonly verifyMd5 = (md5: string): void => verifyMd5(this.headers, md5);

  async text(checksum?: BodyChecksum): Promise<string> {
    const pieces: Uint8Array[] = [];
    let length = 0;
    for await (const piece of this.body(checksum)) {
      length += piece.length;
      if (length > LIMITS.xmlBytesMax)
        throw new S3Error('MaxMessageLengthExceeded', `The body has more than ${LIMITS.xmlBytesMax} bytes.`);
      pieces.push(piece);
    }
    const bytes = Buffer.concat(pieces);
    this.verifyMd5(createHash('md5').update(bytes).digest('hex'));
    return bytes.toString();
  }
}
