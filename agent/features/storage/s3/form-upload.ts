/** POST uploads from a browser's form, which a signed policy allows. */
import type { IncomingMessage } from 'node:http';
import { Busboy, type BusboyFileStream } from '@fastify/busboy';
import * as z from 'zod';
import type { ObjectStore } from '#agent/features/storage/objects/public/interface.ts';
import { requireBucket } from './buckets.ts';
import { BodyChecksum, checksumHeaders } from './checksums.ts';
import { checkAccess, type Key, type KeyFinder } from './credentials.ts';
import { refuseUnsupported } from './headers.ts';
import { S3_LIMITS as LIMITS } from './public/limits.ts';
import { metadataOf } from './metadata.ts';
import { isPublicAcl } from './ownership.ts';
import { checkKey, type Reply, verifyMd5, xmlReply } from './request.ts';
import { S3Error } from './public/s3-error.ts';
import { authenticateForm } from './signature.ts';
import { tagsOfXml } from './tags.ts';
import { encode } from './target.ts';
import { versionHeaders, writeVersion } from './versions.ts';

type Form = ReadonlyMap<string, string>;

const bytes = z.union([z.int().min(0), z.string().regex(/^\d+$/).transform(Number)]);
const policySchema = z.object({
  expiration: z.iso.datetime(),
  conditions: z.array(
    z.union([
      z.tuple([z.literal('content-length-range'), bytes, bytes]),
      z.tuple([z.string().regex(/^(?:eq|starts-with)$/i), z.string().startsWith('$'), z.string()]),
      z.record(z.string(), z.string()).refine((pairs) => Object.keys(pairs).length > 0),
    ]),
  ),
});
const NEEDS_NO_CONDITION = /^(?:policy|signature|awsaccesskeyid|x-amz-signature|x-amz-checksum-.*|x-ignore-.*)$/;

export async function postObject(
  source: IncomingMessage,
  bucket: string,
  findKey: KeyFinder,
  open: (key: Key) => Promise<ObjectStore>,
  now: number,
): Promise<Reply> {
  const { fields, file, filename } = await readForm(source);
  try {
    const key = checkKey(fields.get('key')?.replaceAll('${filename}', () => filename) ?? '');
    if (key === '') throw new S3Error('InvalidArgument', 'The form needs a field "key" before the file.');
    const form = new Map([...fields, ['key', key], ['bucket', bucket]]);
    const signer = await authenticateForm(form, findKey);
    const sizes = checkPolicy(form, now);
    checkAccess(signer, bucket, 'write');
    refuseUnsupported(form);
    const store = await open(signer);
    requireBucket(store, bucket);
    const name = `${bucket}/${key}`;
    const tagging = form.get('tagging');
    const checksum = new BodyChecksum(form);
    const given = {
      tags: tagging ? tagsOfXml(tagging) : undefined,
      isPublic: isPublicAcl(form.get('acl')) || undefined,
    };
    const stored = { metadata: metadataOf(form), verify: (md5: string) => verifyMd5(form, md5) };
    const object = await writeVersion(
      store,
      name,
      () => ({ ...given, checksum: checksum.result }),
      (options) => store.put(name, checked(file, sizes, checksum), { ...options, ...stored }),
    );
    return replyTo(form, `"${object.etag}"`, { ...versionHeaders(store, object), ...checksumHeaders(checksum.result) });
  } finally {
    source.unpipe().resume();
  }
}

/** Reads a multipart form up to the start of its file. Later fields are ignored, as in S3. */
function readForm(
  source: IncomingMessage,
): Promise<{ readonly fields: Form; readonly file: BusboyFileStream; readonly filename: string }> {
  const malformed = new S3Error(
    'MalformedPOSTRequest',
    `The body must be multipart/form-data, with up to ${LIMITS.formBytesMax} bytes of fields and then "file".`,
  );
  const type = source.headers['content-type'] ?? '';
  if (!/^multipart\/form-data;.*boundary=./i.test(type)) throw malformed;
  const limits = { fieldSize: LIMITS.formBytesMax + 1 };
  const parser = new Busboy({
    headers: { 'content-type': type },
    limits,
    isPartAFile: (name) => name?.toLowerCase() === 'file',
  });
  return new Promise((resolve, reject) => {
    const fields = new Map<string, string>();
    let length: number = 0;
    let file: BusboyFileStream | undefined = undefined;
    const fail = (): void => {
      source.unpipe();
      file?.destroy(malformed);
      reject(malformed);
    };
    parser.on('field', (sentName: string | undefined, value: string) => {
      const name = sentName ?? '';
      if (file !== undefined) return;
      length += name.length + value.length + 1;
      if (length > LIMITS.formBytesMax) fail();
      else fields.set(name.toLowerCase(), value);
    });
    parser.on('file', (_name: string, stream: BusboyFileStream, sentFilename: string | undefined) => {
      const filename = sentFilename ?? '';
      // Whoever reads the file gets its error.
      stream.on('error', () => undefined);
      if (file !== undefined) return void stream.resume();
      file = stream;
      resolve({ fields, file, filename });
    });
    parser.on('error', fail).on('finish', () => reject(malformed));
    source.once('close', () => source.complete || fail()).pipe(parser);
  });
}

/**
 * Throws unless the form satisfies its signed policy. Returns the smallest and largest file size that the policy
 * allows.
 */
function checkPolicy(form: Form, now: number): readonly [number, number] {
  const { expiration, conditions } = policyOf(form.get('policy') ?? '');
  if (Date.parse(expiration) < now) throw new S3Error('AccessDenied', 'Invalid according to Policy: Policy expired.');
  const covered = new Set<string>();
  let min = 0;
  let max = Infinity;
  for (const condition of conditions) {
    const tests = Array.isArray(condition)
      ? [condition]
      : Object.entries(condition).map(([name, value]) => ['eq', `$${name}`, value] as const);
    for (const [operator, subject, wanted] of tests) {
      if (typeof subject === 'number') {
        min = Math.max(min, subject);
        max = Math.min(max, Number(wanted));
        continue;
      }
      const name = subject.slice(1).toLowerCase();
      const value = form.get(name) ?? '';
      const values = name === 'content-type' ? value.split(/, */) : [value];
      if (operator.toLowerCase() === 'eq' ? value !== wanted : !values.every((each) => each.startsWith(String(wanted))))
        throw new S3Error('AccessDenied', `Invalid according to Policy: the condition on ${name} failed.`);
      covered.add(name);
    }
  }
  const extra = [...form.keys()].find((name) => !covered.has(name) && !NEEDS_NO_CONDITION.test(name));
  if (extra !== undefined)
    throw new S3Error('AccessDenied', `Invalid according to Policy: it has no condition on ${extra}.`);
  return [min, max];
}

function policyOf(encoded: string): z.infer<typeof policySchema> {
  try {
    return policySchema.parse(JSON.parse(Buffer.from(encoded, 'base64').toString()));
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof z.ZodError)) throw error;
    throw new S3Error(
      'InvalidPolicyDocument',
      'The policy must be JSON with an expiration in UTC and a list of valid conditions.',
    );
  }
}

async function* checked(
  file: BusboyFileStream,
  [min, max]: readonly [number, number],
  checksum: BodyChecksum,
): AsyncGenerator<Uint8Array> {
  let length = 0;
  for await (const piece of file as AsyncIterable<Uint8Array>) {
    length += piece.length;
    if (length > max) throw new S3Error('EntityTooLarge', `The policy allows at most ${max} bytes.`);
    checksum.update(piece);
    yield piece;
  }
  if (length < min) throw new S3Error('EntityTooSmall', `The policy requires at least ${min} bytes.`);
  checksum.verify();
}

function replyTo(form: Form, etag: string, stored: Reply['headers']): Reply {
  const [bucket = '', key = '', status] = ['bucket', 'key', 'success_action_status'].map((name) => form.get(name));
  const redirect = URL.parse(form.get('success_action_redirect') ?? form.get('redirect') ?? '');
  for (const [name, value] of Object.entries({ bucket, key, etag })) redirect?.searchParams.append(name, value);
  const headers = { ...stored, location: redirect?.href ?? `/${bucket}/${key.split('/').map(encode).join('/')}` };
  if (redirect !== null) return { status: 303, headers };
  if (status === '201')
    return {
      ...xmlReply('PostResponse', { Location: headers.location, Bucket: bucket, Key: key, ETag: etag }, headers),
      status: 201,
    };
  return { status: status === '200' ? 200 : 204, headers };
}
