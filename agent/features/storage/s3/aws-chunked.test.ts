import { expect, test } from 'vitest';
import { createRng } from '#core/random/random.ts';
import { ChunkedDecoder } from './aws-chunked.ts';
import { CHECKSUMS } from './checksums.ts';
import { S3Error } from './public/s3-error.ts';
import { authenticate } from './signature.ts';
import { parseTarget } from './target.ts';

// The example of a chunked upload in the Amazon S3 API reference.
const headers = {
  'content-encoding': 'aws-chunked',
  'content-length': '66824',
  host: 's3.amazonaws.com',
  'x-amz-content-sha256': 'STREAMING-AWS4-HMAC-SHA256-PAYLOAD',
  'x-amz-date': '20130524T000000Z',
  'x-amz-decoded-content-length': '66560',
  'x-amz-storage-class': 'REDUCED_REDUNDANCY',
};
const credentials = { accessKeyId: 'EXAMPLE', secretAccessKey: 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY' };
const authorization = `AWS4-HMAC-SHA256 Credential=EXAMPLE/20130524/us-east-1/s3/aws4_request,SignedHeaders=${Object.keys(headers).join(';')},Signature=4f232c4386841ef735655705268965c44a0e4690baa4adea153f7db9fa80a0a9`;
const body = Buffer.from(
  `10000;chunk-signature=ad80c730a21e5b8d04586a2213dd63b9a0e99e0e2307b0ade35a65485a288648\r\n${'a'.repeat(65_536)}\r\n` +
    `400;chunk-signature=0055627c9e194cb4542bae2aa5492e3c1575bbb81b612b7d234b86a503ef5497\r\n${'a'.repeat(1_024)}\r\n` +
    '0;chunk-signature=b6c6ea8a5354eaf15b3cb7646744f4275b71ea724fed81ceb9323e279d449df9\r\n\r\n',
);

async function decode(bytes, below) {
  const headersDistinct = Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, [value]]));
  const request = { method: 'PUT', headers: { ...headers, authorization }, headersDistinct };
  const { verifyNext } = await authenticate(
    request,
    parseTarget('/examplebucket/chunkObject.txt'),
    async () => credentials,
    Date.UTC(2013, 4, 24),
  );
  const pieces = [];
  for (let at = 0; at < bytes.length; at += pieces.at(-1).length)
    pieces.push(bytes.subarray(at, at + 1 + below(below(2) === 0 ? 50 : 20_000)));
  const decoder = new ChunkedDecoder(verifyNext);
  const data = pieces.flatMap((piece) => [...decoder.push(piece)]);
  decoder.end();
  return String(Buffer.concat(data));
}

test('signed chunks decode however they are split, and an altered or shortened body never yields other data', async () => {
  const rng = createRng('aws-chunked');
  const below = (bound) => Math.floor(rng.next() * bound);
  const content = 'a'.repeat(66_560);
  for (let round = 0; round < 200; round += 1) {
    expect((await decode(body, below)) === content).toBe(true);
    const at = [below(90), below(body.length), 65_620 + below(100), body.length - 1 - below(90)][round % 4];
    const altered = round % 3 === 0 ? body.subarray(0, at) : Buffer.from(body).fill(below(256), at, at + 1);
    const outcome = await decode(altered, below).catch((error) => error);
    expect(outcome instanceof S3Error || outcome === content).toBe(true);
  }
});

test.each([
  ['crc32', 'cbf43926'],
  ['crc32c', 'e3069283'],
  ['crc64nvme', 'ae8b14860a799888'],
])('%s has its standard check value', (name, expected) => {
  const sum = CHECKSUMS.get(`x-amz-checksum-${name}`)();
  for (const piece of ['1234', '56789']) sum.update(Buffer.from(piece));
  expect(sum.digest().toString('hex')).toBe(expected);
});
