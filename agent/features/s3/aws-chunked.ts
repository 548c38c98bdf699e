/** Decodes the `aws-chunked` content encoding: `SIZE[;chunk-signature=…]`, the data, and after the last chunk any trailers. */
import { createHash, hash } from 'node:crypto';
import { S3Error } from './s3-error.ts';
import type { Signed } from './signature.ts';

const LINE_BYTES_MAX = 512;
const TRAILERS_MAX = 4;
const EMPTY_HASH = hash('sha256', '');
const LINE_FEED = 0x0a;

/** Yields data before its signature is checked, so use it only once the generator has ended. Adds the trailers to `trailers`. */
export async function* decodeChunks(
  source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  verifyNext: Signed['verifyNext'] | undefined,
  trailers: Map<string, string>,
): AsyncGenerator<Uint8Array> {
  let expecting = 'size' as 'size' | 'chunk-end' | 'trailers';
  let [line, left, signature] = ['', 0, ''];
  let digest = createHash('sha256');
  const endChunk = (): void => {
    if (verifyNext === undefined) return;
    verifyNext('PAYLOAD', `${EMPTY_HASH}\n${digest.digest('hex')}`, signature);
    digest = createHash('sha256');
  };
  const readLine = (text: string): void => {
    if (expecting === 'size') {
      const [, size, given = ''] = /^([0-9a-f]{1,10})(?:;chunk-signature=(\w+))?$/i.exec(text) ?? [];
      if (size === undefined) throw malformed();
      [left, signature] = [Number.parseInt(size, 16), given];
      expecting = left === 0 ? 'trailers' : 'chunk-end';
      if (left === 0) endChunk();
    } else if (expecting === 'chunk-end') {
      if (text !== '') throw malformed();
      endChunk();
      expecting = 'size';
    } else if (text !== '') {
      const [, name, value = ''] = /^([\w-]+):(.*)$/.exec(text) ?? [];
      if (name === undefined || trailers.size >= TRAILERS_MAX) throw malformed();
      trailers.set(name.toLowerCase(), value.trim());
    }
  };
  for await (const piece of source)
    for (let at = 0; at < piece.length;) {
      if (left > 0) {
        const data = piece.subarray(at, at + left);
        [at, left] = [at + data.length, left - data.length];
        if (verifyNext !== undefined) digest.update(data);
        yield data;
        continue;
      }
      const end = piece.indexOf(LINE_FEED, at);
      const part = piece.subarray(at, end < 0 ? piece.length : end + 1);
      if (line.length + part.length > LINE_BYTES_MAX) throw malformed();
      line += String.fromCharCode(...part);
      at += part.length;
      if (end < 0) continue;
      readLine(line.trimEnd());
      line = '';
    }
  if (expecting !== 'trailers') throw new S3Error('IncompleteBody', 'The body ends before its last chunk.');
  readLine(line.trimEnd());
  const trailerSignature = trailers.get('x-amz-trailer-signature') ?? '';
  trailers.delete('x-amz-trailer-signature');
  if (trailers.size > 0) verifyNext?.('TRAILER', hash('sha256', [...trailers].map(([name, value]) => `${name}:${value}\n`).join('')), trailerSignature);
}

function malformed(): S3Error {
  return new S3Error('InvalidRequest', 'The aws-chunked body is malformed.');
}
