/** A minimal S3 client. An SDK would use more CPU than either server, and hide their difference. */
import { createHmac, hash } from 'node:crypto';
import { Agent, type IncomingMessage, request } from 'node:http';
import { Readable } from 'node:stream';

export interface S3Access {
  readonly port: number;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

export const BUCKET = 'bench';
export const REGION = 'us-east-1';

const agent = new Agent({ keepAlive: true, timeout: 4_000 });

/** Sends a signed S3 request, and returns the length of the response body. `query` must be in canonical form. */
export async function send(
  access: S3Access,
  method: string,
  key: string,
  body?: Buffer | { length: number; pieces: Iterable<Buffer> },
  query = '',
): Promise<number> {
  const { port, accessKeyId, secretAccessKey } = access;
  const path = `/${BUCKET}/${key}`;
  const date = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '');
  const signed = { host: `127.0.0.1:${port}`, 'x-amz-content-sha256': 'UNSIGNED-PAYLOAD', 'x-amz-date': date };
  const names = Object.keys(signed).join(';');
  const scope = `${date.slice(0, 8)}/${REGION}/s3/aws4_request`;
  const canonical = [
    method,
    path,
    query,
    ...Object.entries(signed).map((pair) => pair.join(':')),
    '',
    names,
    'UNSIGNED-PAYLOAD',
  ].join('\n');
  const signature = [...scope.split('/'), `AWS4-HMAC-SHA256\n${date}\n${scope}\n${hash('sha256', canonical)}`]
    .reduce<Buffer>(
      (last, part) => createHmac('sha256', last).update(part).digest(),
      Buffer.from(`AWS4${secretAccessKey}`),
    )
    .toString('hex');
  const authorization = `AWS4-HMAC-SHA256 Credential=${accessKeyId}/${scope}, SignedHeaders=${names}, Signature=${signature}`;
  const headers = { ...signed, authorization, 'content-length': body?.length ?? 0 };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const sent = request(
      { agent, host: '127.0.0.1', port, method, path: query === '' ? path : `${path}?${query}`, headers },
      resolve,
    ).on('error', reject);
    if (body === undefined || Buffer.isBuffer(body)) sent.end(body);
    else Readable.from(body.pieces, { objectMode: false }).pipe(sent);
  });
  if (response.statusCode !== 200)
    throw new Error(`${method} ${path}: ${response.statusCode} ${(await response.toArray()).join('')}`);
  return new Promise((resolve, reject) => {
    let length = 0;
    response
      .on('data', (piece: Buffer) => {
        length += piece.length;
      })
      .on('end', () => resolve(length))
      .on('error', reject);
  });
}
