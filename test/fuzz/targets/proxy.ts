/** Targets of the HTTP proxy: a backend's response, and a client's first TLS record. */
import { ResponseParser } from '#agent/features/deploy/ingress/response-parser.ts';
import { serverNameOf } from '#agent/features/deploy/ingress/server-name.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import type { FuzzTarget } from '#scripts/fuzz/target.ts';
import { promise } from '../promises.ts';

/** Undefined for an invalid or incomplete response. */
function parsed(reads: readonly Buffer[]): string | undefined {
  const parser = new ResponseParser(256);
  parser.expect('GET');
  const fields: string[] = [];
  let body = '';
  for (const bytes of [...reads, null]) {
    const part = parser.read(bytes);
    if (part instanceof Error) return undefined;
    for (const head of [...part.interim, part.head ?? []].flat()) fields.push(head.statusMessage, ...head.rawHeaders);
    fields.push(...(part.trailers ?? []));
    body += part.body?.toString('latin1') ?? '';
    if (part.isLast) break;
  }
  promise(!/[\0\r\n]/.test(fields.join('')), 'a field with a line break');
  return JSON.stringify([fields, body]);
}

const response: FuzzTarget = {
  name: 'http-response',
  promise: 'a response is read the same however it is split, and no field holds a line break',
  tokens: ['\r\n', '\n ', 'Content-Length: ', 'Transfer-Encoding: chunked\r\n', '0\r\n\r\n', '304', '101'].map(utf8),
  bytesMax: 512,
  seeds: () =>
    [
      'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok',
      'HTTP/1.1 103\r\n\r\nHTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1;a\r\nb\r\n0\r\nSum: 1\r\n\r\n',
      'HTTP/1.0 200 OK\nA: b\n c\n\nall',
      'HTTP/1.1 200 OK\r\nA: b\rc\r\n\r\n',
    ].map(utf8),
  run: (input) => {
    const whole = parsed([Buffer.from(input)]);
    promise(whole === parsed([...input].map((byte) => Buffer.of(byte))), 'the result depends on the reads');
    return whole !== undefined;
  },
};

const serverName: FuzzTarget = {
  name: 'server-name',
  promise: 'a server name is a part of the record',
  bytesMax: 512,
  seeds: () => [new Uint8Array(5), Buffer.concat([Buffer.alloc(49), Buffer.from('\0\0\0\x08\0\x06\0\0\x03web')])],
  run: (input) => {
    const record = Buffer.from(input);
    const name = serverNameOf(record);
    promise(record.toString('latin1').toLowerCase().includes(name), 'a name from elsewhere');
    return name !== '';
  },
};

export const proxyTargets: readonly FuzzTarget[] = [response, serverName];
