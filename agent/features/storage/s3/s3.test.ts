import { createHash, randomBytes, X509Certificate } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { GetObjectCommand, paginateListObjectsV2, PutObjectCommand, S3 } from '@aws-sdk/client-s3';
import { getSignedUrl } from '@aws-sdk/s3-request-presigner';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';

const Bucket = 'test';
let mesh, access, s3, other;
const enable = async (agent, rotate = false) =>
  agent.client.call('s3.enable', { listen: { host: '127.0.0.1', port: 0 }, rotate });
const connect = ({ urls: [endpoint], region, accessKeyId, secretAccessKey }, more = {}) =>
  new S3({ endpoint, region, credentials: { accessKeyId, secretAccessKey }, maxAttempts: 1, ...more });
const read = async (Key, more = {}) => buffer((await other.getObject({ Bucket, Key, ...more })).Body);
const errorOf = (request) => request.then(String, (error) => error.name);

beforeAll(async () => {
  mesh = await startAgents(['a', 'b']);
  access = await enable(mesh.agents[0]);
  s3 = connect(access);
  other = connect(await enable(mesh.agents[1]));
  await s3.createBucket({ Bucket });
});
afterAll(() => mesh.stop());

test('buckets are the top-level folders of the store', async () => {
  await mesh.agents[0].client.call('objects.put', { name: 'folder/x' }, { body: [Buffer.from('x')] });
  await s3.createBucket({ Bucket: 'empty' });
  expect((await other.listBuckets({})).Buckets.map(({ Name }) => Name)).toEqual(['empty', 'folder', 'test']);
  expect(await errorOf(s3.deleteBucket({ Bucket: 'folder' }))).toBe('BucketNotEmpty');
  await s3.deleteBucket({ Bucket: 'empty' });
  expect(await errorOf(s3.putObject({ Bucket: 'empty', Key: 'x', Body: 'x' }))).toBe('NoSuchBucket');
  expect(await errorOf(s3.createBucket({ Bucket: 'Upper' }))).toBe('InvalidBucketName');
});

test.each(['plain', 'a b+c&d=<e>?%20#', 'grüße/猫🐈', 'up/../and//down/', "it's (*)!"])(
  'the key %s keeps its content and metadata',
  async (Key) => {
    const stored = { Metadata: { colour: 'dark  red' }, ContentType: 'text/x-test', CacheControl: 'no-cache' };
    const { ETag } = await s3.putObject({ Bucket, Key, Body: Key, ...stored });
    expect(ETag).toBe(`"${createHash('md5').update(Key).digest('hex')}"`);
    expect(String(await read(Key))).toBe(Key);
    expect(await other.headObject({ Bucket, Key })).toMatchObject({
      ...stored,
      ETag,
      ContentLength: Buffer.byteLength(Key),
    });
    expect((await other.listObjects({ Bucket, Prefix: Key })).Contents).toMatchObject([{ Key }]);
  },
);

test('a streamed upload is read by range and condition', async () => {
  const content = randomBytes(1_200_000);
  const Body = Readable.from([content.subarray(0, 70_000), content.subarray(70_000)]);
  const { ETag } = await s3.putObject({ Bucket, Key: 'big', Body, ContentLength: content.length });
  expect((await other.headObject({ Bucket, Key: 'big' })).ContentEncoding).toBeUndefined();
  expect(await read('big', { Range: 'bytes=1048570-1048580', IfMatch: ETag })).toEqual(
    content.subarray(1_048_570, 1_048_581),
  );
  expect(await read('big', { Range: 'bytes=-5' })).toEqual(content.subarray(-5));
  expect(await errorOf(read('big', { Range: 'bytes=1200000-' }))).toBe('InvalidRange');
  expect(await errorOf(read('big', { IfMatch: '"0"' }))).toBe('PreconditionFailed');
  await expect(read('big', { IfNoneMatch: ETag })).rejects.toMatchObject({ $metadata: { httpStatusCode: 304 } });
  expect(await errorOf(read('absent'))).toBe('NoSuchKey');
});

test('a body that fails its checksum is not stored', async () => {
  for (const ChecksumAlgorithm of ['CRC32C', 'SHA1', 'SHA256'])
    await s3.putObject({ Bucket, Key: 'sum', Body: 'good', ChecksumAlgorithm });
  for (const wrong of [{ ContentMD5: createHash('md5').digest('base64') }, { ChecksumCRC32: 'AAAAAA==' }])
    expect(await errorOf(s3.putObject({ Bucket, Key: 'sum', Body: 'bad', ...wrong }))).toBe('BadDigest');
  expect(String(await read('sum'))).toBe('good');
});

test('both listings page through keys and folders in byte order', async () => {
  const keys = ['l/a', 'l/a-b', 'l/a/1', 'l/a/2', 'l/b/1', 'l/c', 'l/\uFF5E', 'l/🐈'];
  await Promise.all(keys.map((Key) => s3.putObject({ Bucket, Key, Body: 'x' })));
  const namesOf = ({ Contents = [], CommonPrefixes = [] }) => [
    ...Contents.map(({ Key }) => Key),
    ...CommonPrefixes.map(({ Prefix }) => Prefix),
  ];
  expect(
    (await Array.fromAsync(paginateListObjectsV2({ client: other, pageSize: 3 }, { Bucket, Prefix: 'l/' }))).flatMap(
      namesOf,
    ),
  ).toEqual(keys);
  const pages = [{ IsTruncated: true }];
  while (pages.at(-1).IsTruncated)
    pages.push(
      await other.listObjects({ Bucket, Prefix: 'l/', Delimiter: '/', MaxKeys: 1, Marker: pages.at(-1).NextMarker }),
    );
  expect(pages.flatMap(namesOf)).toEqual(['l/a', 'l/a-b', 'l/a/', 'l/b/', 'l/c', 'l/\uFF5E', 'l/🐈']);
  expect((await s3.deleteObjects({ Bucket, Delete: { Objects: keys.map((Key) => ({ Key })) } })).Deleted).toHaveLength(
    keys.length,
  );
  expect((await other.listObjectsV2({ Bucket, Prefix: 'l/' })).KeyCount).toBe(0);
});

test('versions are listed, read, copied and deleted', async () => {
  const first = await s3.putObject({ Bucket, Key: 'v', Body: 'one', Metadata: { n: '1' } });
  await other.putObject({ Bucket, Key: 'v', Body: 'two' });
  const marker = await s3.deleteObject({ Bucket, Key: 'v' });
  const page = await other.listObjectVersions({ Bucket, Prefix: 'v', MaxKeys: 2 });
  expect(page).toMatchObject({
    DeleteMarkers: [{ VersionId: marker.VersionId, IsLatest: true }],
    Versions: [{ IsLatest: false }],
    IsTruncated: true,
  });
  const rest = await other.listObjectVersions({
    Bucket,
    Prefix: 'v',
    KeyMarker: page.NextKeyMarker,
    VersionIdMarker: page.NextVersionIdMarker,
  });
  expect(rest.Versions).toMatchObject([{ VersionId: first.VersionId }]);
  await s3.copyObject({ Bucket, Key: 'copy', CopySource: `${Bucket}/v?versionId=${first.VersionId}` });
  expect([String(await read('copy')), (await other.headObject({ Bucket, Key: 'copy' })).Metadata]).toEqual([
    'one',
    { n: '1' },
  ]);
  await s3.deleteObject({ Bucket, Key: 'v', VersionId: marker.VersionId });
  expect(String(await read('v'))).toBe('two');
});

test('a multipart upload continues on another node, and is invisible until it is complete', async () => {
  const target = { Bucket, Key: 'parts' };
  const upload = {
    ...target,
    UploadId: (await s3.createMultipartUpload({ ...target, Metadata: { n: '2' } })).UploadId,
  };
  const content = randomBytes(5 * 1024 * 1024);
  const one = await s3.uploadPart({ ...upload, PartNumber: 1, Body: content });
  const two = await other.uploadPartCopy({
    ...upload,
    PartNumber: 2,
    CopySource: `${Bucket}/plain`,
    CopySourceRange: 'bytes=1-3',
  });
  await s3.uploadPart({ ...upload, PartNumber: 3, Body: 'unused' });
  const { Parts } = await other.listParts(upload);
  expect(Parts.slice(0, 2).map(({ ETag }) => ETag)).toEqual([one.ETag, two.CopyPartResult.ETag]);
  expect((await other.listMultipartUploads({ Bucket })).Uploads).toMatchObject([
    { Key: 'parts', UploadId: upload.UploadId },
  ]);
  expect(await errorOf(read('parts'))).toBe('NoSuchKey');
  const complete = (parts) => other.completeMultipartUpload({ ...upload, MultipartUpload: { Parts: parts } });
  expect(await errorOf(complete(Parts))).toBe('EntityTooSmall');
  expect(await errorOf(complete([{ ...Parts[0], ETag: '"0"' }]))).toBe('InvalidPart');
  expect((await complete(Parts.slice(0, 2))).ETag).toMatch(/-2"$/);
  expect((await read('parts')).equals(Buffer.concat([content, Buffer.from('lai')]))).toBe(true);
  expect((await s3.headObject(target)).Metadata).toEqual({ n: '2' });
  expect(await errorOf(s3.abortMultipartUpload(upload))).toBe('NoSuchUpload');
});

test('presigned URLs work until they expire, and only as signed', async () => {
  const target = { Bucket, Key: 'pre signed' };
  expect(
    (await fetch(await getSignedUrl(s3, new PutObjectCommand(target)), { method: 'PUT', body: 'by URL' })).status,
  ).toBe(200);
  const url = await getSignedUrl(s3, new GetObjectCommand({ ...target, ResponseContentType: 'text/html' }));
  const response = await fetch(url);
  expect([await response.text(), response.headers.get('content-type')]).toEqual(['by URL', 'text/html']);
  const expired = await getSignedUrl(s3, new GetObjectCommand(target), {
    expiresIn: 1,
    signingDate: new Date(Date.now() - 5_000),
  });
  for (const [address, code] of [
    [url.replace('pre%20signed', 'plain'), 'SignatureDoesNotMatch'],
    [expired, 'AccessDenied'],
    [url.split('?')[0], 'AccessDenied'],
  ])
    expect(await (await fetch(address)).text()).toContain(`<Code>${code}</Code>`);
});

test('unsupported features are refused, not ignored', async () => {
  const target = { Bucket, Key: 'refused', Body: 'x' };
  const requests = [
    ...[
      { ACL: 'public-read-write' },
      { ServerSideEncryption: 'AES256' },
      { GrantRead: 'id=kim' },
      { IfNoneMatch: '*' },
      { StorageClass: 'GLACIER' },
    ].map((more) => s3.putObject({ ...target, ...more })),
    s3.putObjectLegalHold({ Bucket, Key: 'plain', LegalHold: { Status: 'ON' } }),
    s3.getBucketPolicy({ Bucket }),
    s3.deleteBucketPolicy({ Bucket }),
    s3.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled', MFADelete: 'Enabled' } }),
  ];
  expect(new Set(await Promise.all(requests.map(errorOf)))).toEqual(new Set(['NotImplemented']));
  expect([await errorOf(read('refused')), String(await read('plain'))]).toEqual(['NoSuchKey', 'plain']);
});

test('wrong credentials and a wrong clock are refused, and rotation reaches every node', async () => {
  expect(await errorOf(connect({ ...access, secretAccessKey: 'wrong' }).listBuckets({}))).toBe('SignatureDoesNotMatch');
  expect(await errorOf(connect(access, { systemClockOffset: 3_600_000 }).listBuckets({}))).toBe('RequestTimeTooSkewed');
  const { out } = await mesh.agents[0].robonet(['store', 's3', '--rotate', '--json']);
  expect(JSON.parse(out).urls).toEqual(access.urls);
  await connect(JSON.parse(out)).headBucket({ Bucket });
  await eventually(async () => expect(await errorOf(other.listBuckets({}))).toBe('InvalidAccessKeyId'));
  await mesh.agents[0].robonet(['store', 's3', '--off']);
  await expect(fetch(access.urls[0])).rejects.toThrow('fetch failed');
});

test('--print-cert prints the certificate of an endpoint with TLS', async () => {
  const { robonet, client } = mesh.agents[1];
  expect(await robonet(['store', 's3', '--print-cert'])).toMatchObject({ code: 64, out: '' });
  const { fingerprint } = await client.call('s3.enable', {
    listen: { host: '127.0.0.1', port: 0, tls: 'self-signed' },
  });
  expect(new X509Certificate((await robonet(['store', 's3', '--print-cert'])).out).fingerprint256).toBe(fingerprint);
});
