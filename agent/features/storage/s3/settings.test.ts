import { createHmac, randomBytes } from 'node:crypto';
import { GetObjectCommand, S3 } from '@aws-sdk/client-s3';
import { getSignedUrl } from '@aws-sdk/s3-request-presigner';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { CHECKSUMS, joinChecksums } from './checksums.ts';
import { expire } from './expiry.ts';

let mesh, agent, access, s3;
const connect = ({ accessKeyId, secretAccessKey }) =>
  new S3({
    endpoint: access.urls[0],
    region: access.region,
    credentials: { accessKeyId, secretAccessKey },
    maxAttempts: 1,
  });
const errorOf = (request) => request.then(String, (error) => error.name);
const url = (path) => `${access.urls[0]}/${path}`;
const signV2 = (text) => createHmac('sha1', access.secretAccessKey).update(text).digest('base64');
async function bucket(Bucket, ...keys) {
  await s3.createBucket({ Bucket });
  for (const Key of keys) await s3.putObject({ Bucket, Key, Body: Key });
  return Bucket;
}

beforeAll(async () => {
  mesh = await startAgents(['a']);
  [agent] = mesh.agents;
  access = await agent.client.call('s3.enable', { listen: { host: '127.0.0.1', port: 0 } });
  s3 = connect(access);
});
afterAll(() => mesh.stop());

test.each(['crc32', 'crc32c', 'crc64nvme'])('the %s of parts joins to that of the whole', (algorithm) => {
  const sum = (data) => {
    const checksum = CHECKSUMS.get(`x-amz-checksum-${algorithm}`)();
    checksum.update(data);
    return checksum.digest().toString('base64');
  };
  const pieces = [1_000, 0, 77, 1].map((size) => Buffer.alloc(size, size));
  const parts = pieces.map((piece) => ({ value: sum(piece), size: piece.length }));
  expect(joinChecksums({ algorithm, isComposite: false }, parts)).toBe(sum(Buffer.concat(pieces)));
});

test('a multipart object keeps its checksum, parts and tags, and its completion can be repeated', async () => {
  const target = { Bucket: await bucket('parts'), Key: 'big' };
  const { UploadId } = await s3.createMultipartUpload({
    ...target,
    ChecksumAlgorithm: 'CRC32',
    ChecksumType: 'FULL_OBJECT',
    Tagging: 'a=b',
  });
  const Parts = [];
  for (const Body of [randomBytes(5 * 1024 * 1024), 'end'])
    Parts.push({
      PartNumber: Parts.length + 1,
      ETag: (await s3.uploadPart({ ...target, UploadId, PartNumber: Parts.length + 1, Body })).ETag,
    });
  const complete = (more) => s3.completeMultipartUpload({ ...target, UploadId, MultipartUpload: { Parts }, ...more });
  expect(await errorOf(complete({ ChecksumCRC32: 'AAAAAA==' }))).toBe('BadDigest');
  const { VersionId, ChecksumCRC32 } = await complete();
  expect(await complete()).toMatchObject({ VersionId });
  const copy = { ...target, Key: 'copy' };
  await s3.copyObject({ ...copy, CopySource: 'parts/big' });
  const whole = await s3.getObject(copy);
  expect([whole.ChecksumCRC32, whole.TagCount, (await whole.Body.transformToByteArray()).length]).toEqual([
    ChecksumCRC32,
    1,
    5 * 1024 * 1024 + 3,
  ]);
  const part = await s3.getObject({ ...copy, PartNumber: 2 });
  expect([part.PartsCount, await part.Body.transformToString()]).toEqual([2, 'end']);
  await s3.deleteObjectTagging(target);
  expect(await s3.getObjectTagging(target)).toMatchObject({ TagSet: [], VersionId });
});

test('a named key reaches only its buckets, and nothing once it is removed', async () => {
  await Promise.all([bucket('own', 'x'), bucket('other', 'x')]);
  const add = async (...words) =>
    connect(JSON.parse((await agent.robonet(['store', 's3-key', 'add', ...words, '--json'])).out));
  const app = await add('app', '--bucket', 'own');
  const reader = await add('reader', '--read-only');
  await app.putObject({ Bucket: 'own', Key: 'y', Body: 'y' });
  await reader.headObject({ Bucket: 'other', Key: 'x' });
  expect((await app.listBuckets({})).Buckets.map(({ Name }) => Name)).toEqual(['own']);
  const refused = [
    app.getObject({ Bucket: 'other', Key: 'x' }),
    app.copyObject({ Bucket: 'own', Key: 'z', CopySource: 'other/x' }),
    app.deleteBucketLifecycle({ Bucket: 'own' }),
    reader.deleteObject({ Bucket: 'own', Key: 'x' }),
  ];
  expect(new Set(await Promise.all(refused.map(errorOf)))).toEqual(new Set(['AccessDenied']));
  expect((await agent.robonet(['store', 's3-key', 'list'])).out).toMatch(/app +RK\w+ +read and write own/);
  expect((await agent.robonet(['store', 's3-key', 'add', 'app'])).err).toContain('already');
  await agent.robonet(['store', 's3-key', 'remove', 'app']);
  expect(await errorOf(app.listBuckets({}))).toBe('InvalidAccessKeyId');
});

test('only a public object is read without a key, and its copies and later versions are private', async () => {
  const target = { Bucket: await bucket('site'), Key: 'open' };
  const statuses = (...paths) => Promise.all(paths.map(async (path) => (await fetch(url(path))).status));
  await s3.putObject({ ...target, Body: 'x', ACL: 'public-read' });
  await s3.copyObject({ ...target, Key: 'copy', CopySource: 'site/open' });
  expect(await statuses('site/open', 'site/copy', 'site/missing', 'site', 'site/open?acl', '')).toEqual([
    200, 403, 403, 403, 403, 403,
  ]);
  expect((await fetch(url('site/open'), { method: 'DELETE' })).status).toBe(403);
  await s3.putObject({ ...target, Body: 'y' });
  expect(await statuses('site/open')).toEqual([403]);
});

test('a page of an allowed origin can use a presigned URL of either version', async () => {
  const Bucket = await bucket('web', 'x');
  await s3.putBucketCors({
    Bucket,
    CORSConfiguration: { CORSRules: [{ AllowedOrigins: ['https://*.home'], AllowedMethods: ['GET'] }] },
  });
  const Expires = String(Math.floor(Date.now() / 1_000) + 600);
  const second = url(
    `web/x?${new URLSearchParams({ AWSAccessKeyId: access.accessKeyId, Expires, Signature: signV2(`GET\n\n\n${Expires}\n/web/x`) })}`,
  );
  for (const address of [second, await getSignedUrl(s3, new GetObjectCommand({ Bucket, Key: 'x' }))]) {
    const response = await fetch(address, { headers: { origin: 'https://app.home' } });
    expect([await response.text(), response.headers.get('access-control-allow-origin')]).toEqual([
      'x',
      'https://app.home',
    ]);
  }
  expect((await fetch(`${second}&tagging`)).status).toBe(403);
  expect(
    (
      await fetch(second, {
        method: 'OPTIONS',
        headers: { origin: 'https://elsewhere', 'access-control-request-method': 'GET' },
      })
    ).status,
  ).toBe(403);
});

test('a form uploads only what its policy allows', async () => {
  const conditions = [
    { bucket: await bucket('forms') },
    ['starts-with', '$key', 'in/'],
    ['content-length-range', 1, 5],
  ];
  const policy = btoa(JSON.stringify({ expiration: new Date(Date.now() + 600_000), conditions }));
  const post = async (fields, content = 'hello') => {
    const body = new FormData();
    for (const pair of Object.entries({
      key: 'in/${filename}',
      AWSAccessKeyId: access.accessKeyId,
      policy,
      signature: signV2(policy),
      ...fields,
    }))
      body.set(...pair);
    body.set('file', new File([content], 'a.txt'));
    return (await fetch(url('forms'), { method: 'POST', body })).status;
  };
  expect([
    await post({}),
    await post({}, 'too long'),
    await post({ key: 'out' }),
    await post({ acl: 'public-read' }),
  ]).toEqual([204, 400, 403, 403]);
  expect((await s3.listObjectVersions({ Bucket: 'forms' })).Versions).toMatchObject([{ Key: 'in/a.txt', Size: 5 }]);
});

test('while versioning is suspended, a write replaces only the null version', async () => {
  const Bucket = await bucket('paused', 'x');
  await s3.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Suspended' } });
  await bucket(Bucket, 'x', 'x');
  expect((await s3.listObjectVersions({ Bucket })).Versions.map(({ VersionId }) => VersionId === 'null')).toEqual([
    true,
    false,
  ]);
});

test('expiry rules delete what they choose, once the node has run that long', async () => {
  const Bucket = await bucket('logs', 'old/a', 'keep', 'keep');
  await s3.createMultipartUpload({ Bucket, Key: 'old/b' });
  const Rules = [
    {
      ID: 'a',
      Status: 'Enabled',
      Filter: { Prefix: 'old/' },
      Expiration: { Days: 1 },
      AbortIncompleteMultipartUpload: { DaysAfterInitiation: 1 },
    },
    { ID: 'b', Status: 'Enabled', Filter: { Prefix: 'keep' }, NoncurrentVersionExpiration: { NoncurrentDays: 1 } },
    { ID: 'c', Status: 'Enabled', Filter: { Tag: { Key: 'temporary', Value: 'yes' } }, Expiration: { Days: 1 } },
  ];
  await s3.putBucketLifecycleConfiguration({ Bucket, LifecycleConfiguration: { Rules } });
  expect((await s3.getBucketLifecycleConfiguration({ Bucket })).Rules).toEqual(Rules);
  const platform = agent.platform('s3');
  const store = await (await platform.use('objects')).open();
  const versions = async () =>
    (await s3.listObjectVersions({ Bucket })).Versions.map(({ Key, IsLatest }) => `${Key} ${IsLatest}`);
  await expire(store, (keptMs) => platform.state.retention.cutoff(keptMs));
  expect(await versions()).toEqual(['keep true', 'keep false', 'old/a true']);
  await expire(store, () => Date.now() + 60_000);
  expect([await versions(), store.uploads('logs/'), store.purged('logs/').length]).toEqual([
    ['keep true', 'old/a false'],
    [],
    1,
  ]);
});

test('restores keep tags, checksums and parts, and a backup brings back a deleted bucket with its settings, as a private one', async () => {
  const Bucket = await bucket('saved');
  const folder = `${mesh.folder}/backup`;
  const small = { Bucket, Key: 'small' };
  const big = { Bucket, Key: 'big' };
  const store = (...words) => agent.robonet(['store', ...words]);
  const backups = (...words) => agent.robonet(['backup', ...words]);
  await s3.putObject({
    ...small,
    Body: 'x',
    Tagging: 'a=1',
    ContentType: 'text/x-a',
    Metadata: { who: 'me' },
    ChecksumAlgorithm: 'SHA256',
    ACL: 'public-read',
  });
  const { UploadId } = await s3.createMultipartUpload({ ...big, ChecksumAlgorithm: 'CRC32' });
  const { ETag, ChecksumCRC32 } = await s3.uploadPart({ ...big, UploadId, PartNumber: 1, Body: 'part' });
  await s3.completeMultipartUpload({
    ...big,
    UploadId,
    MultipartUpload: { Parts: [{ PartNumber: 1, ETag, ChecksumCRC32 }] },
  });
  await s3.putBucketCors({
    Bucket,
    CORSConfiguration: { CORSRules: [{ AllowedOrigins: ['*'], AllowedMethods: ['GET'] }] },
  });
  await backups('run', folder);
  await s3.putObjectTagging({ ...small, Tagging: { TagSet: [{ Key: 'a', Value: '2' }] } });
  expect((await backups('run', folder)).out).toContain('generation 2');
  expect((await backups('run', folder)).out).toContain('generation 2');
  const describe = async () => {
    const { ContentType, Metadata, ChecksumSHA256 } = await s3.headObject({ ...small, ChecksumMode: 'ENABLED' });
    const { Checksum, ObjectParts } = await s3.getObjectAttributes({
      ...big,
      ObjectAttributes: ['Checksum', 'ObjectParts'],
    });
    return [
      ContentType,
      Metadata,
      ChecksumSHA256,
      (await s3.getObjectTagging(small)).TagSet,
      Checksum,
      ObjectParts,
      (await s3.getBucketCors({ Bucket })).CORSRules,
    ];
  };
  const before = await describe();
  await store('rm', '-r', Bucket);
  await store('restore', '-r', Bucket);
  expect(await describe()).toEqual(before);
  await store('rm', '-r', '--purge', Bucket);
  await s3.deleteBucket({ Bucket });
  expect((await backups('restore', '--files', Bucket, '--yes', '--from', folder)).code).toBe(0);
  expect([await describe(), (await fetch(url('saved/small'))).status]).toEqual([before, 403]);
  expect((await backups('restore', '--files', Bucket, '--yes', '--from', folder, '--dry-run')).err).toContain(
    'Nothing to restore',
  );
});

test('a version that an S3 client deletes on the only voter stays restorable', async () => {
  const Bucket = await bucket('kept', 'by-admin');
  await s3.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled' } });
  const { VersionId } = await s3.putObject({ Bucket, Key: 'by-client', Body: 'text' });
  await s3.deleteObject({ Bucket, Key: 'by-client', VersionId });
  await agent.client.call('objects.remove', { name: 'kept/by-admin', purge: true });
  await eventually(async () => {
    const held = await Array.fromAsync(agent.client.stream('objects.purged', { prefix: 'kept/by-' }));
    expect(held.map(({ object }) => object.name)).toEqual(['kept/by-client']);
  });
});
