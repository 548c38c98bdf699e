/** Decodes the `aws-chunked` content encoding: `SIZE[;chunk-signature=…]`, the data, and after the last chunk any trailers. */
import { createHash, hash } from 'node:crypto';
import { S3Error } from './public/s3-error.ts';
import type { Signed } from './signature.ts';

const LINE_BYTES_MAX = 512;
const TRAILERS_MAX = 4;
const EMPTY_HASH = hash('sha256', '');
const LINE_FEED = 0x0a;

export class ChunkedDecoder {
  readonly #verifyNext: Signed['verifyNext'] | undefined;
  readonly #trailers = new Map<string, string>();
  #expecting: 'size' | 'chunk-end' | 'trailers' = 'size';
  #line = '';
  #left = 0;
  #signature = '';
  #digest = createHash('sha256');

  /** `verifyNext` checks each chunk's signature. Pass undefined for unsigned chunks. */
  constructor(verifyNext: Signed['verifyNext'] | undefined) {
    this.#verifyNext = verifyNext;
  }

  /**
   * Decodes a piece of the body. The data is yielded before its signature is checked, so rely on it only once `end` has
   * returned.
   */
  *push(piece: Uint8Array): Generator<Uint8Array> {
    for (let at = 0; at < piece.length;) {
      if (this.#left > 0) {
        const data = piece.subarray(at, at + this.#left);
        at += data.length;
        this.#left -= data.length;
        if (this.#verifyNext !== undefined) this.#digest.update(data);
        yield data;
        continue;
      }
      const end = piece.indexOf(LINE_FEED, at);
      const part = piece.subarray(at, end < 0 ? piece.length : end + 1);
      if (this.#line.length + part.length > LINE_BYTES_MAX) throw malformed();
      this.#line += String.fromCharCode(...part);
      at += part.length;
      if (end >= 0) this.#endLine();
    }
  }

  /** Checks that the body is complete and that its trailers are signed, and returns the trailers. */
  end(): ReadonlyMap<string, string> {
    if (this.#expecting !== 'trailers') throw new S3Error('IncompleteBody', 'The body ends before its last chunk.');
    this.#endLine();
    const trailers = this.#trailers;
    const signature = trailers.get('x-amz-trailer-signature') ?? '';
    trailers.delete('x-amz-trailer-signature');
    if (trailers.size > 0)
      this.#verifyNext?.(
        'TRAILER',
        hash('sha256', [...trailers].map(([name, value]) => `${name}:${value}\n`).join('')),
        signature,
      );
    return trailers;
  }

  #endLine(): void {
    const text = this.#line.trimEnd();
    this.#line = '';
    if (this.#expecting === 'size') {
      const [, size, signature = ''] = /^([0-9a-f]{1,10})(?:;chunk-signature=(\w+))?$/i.exec(text) ?? [];
      if (size === undefined) throw malformed();
      this.#left = Number.parseInt(size, 16);
      this.#signature = signature;
      this.#expecting = this.#left === 0 ? 'trailers' : 'chunk-end';
      if (this.#left === 0) this.#endChunk();
    } else if (this.#expecting === 'chunk-end') {
      if (text !== '') throw malformed();
      this.#endChunk();
      this.#expecting = 'size';
    } else if (text !== '') {
      const [, name, value = ''] = /^([\w-]+):(.*)$/.exec(text) ?? [];
      if (name === undefined || this.#trailers.size >= TRAILERS_MAX) throw malformed();
      this.#trailers.set(name.toLowerCase(), value.trim());
    }
  }

  #endChunk(): void {
    if (this.#verifyNext === undefined) return;
    this.#verifyNext('PAYLOAD', `${EMPTY_HASH}\n${this.#digest.digest('hex')}`, this.#signature);
    this.#digest = createHash('sha256');
  }
}

function malformed(): S3Error {
  return new S3Error('InvalidRequest', 'The aws-chunked body is malformed.');
}
