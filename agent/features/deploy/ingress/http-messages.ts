/** What the proxy changes in a message: hop-by-hop fields, forwarding fields, and the framing of HTTP/1.1 and HTTP/2. */
import { IncomingMessage, type OutgoingHttpHeaders, ServerResponse, STATUS_CODES } from 'node:http';
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2';
import type { Writable } from 'node:stream';
import { clientOf } from './port-proxy.ts';
import type { ResponseHead } from './response-parser.ts';

export type Request = IncomingMessage | Http2ServerRequest;
export type Response = ServerResponse | Http2ServerResponse;
/** HTTP header fields as a flat list of alternating names and values. */
type Fields = readonly string[];

const HOP_BY_HOP = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'proxy-authenticate',
  'proxy-authorization',
  'te',
  'upgrade',
  'http2-settings',
]);
/**
 * Matches the forwarding fields that the proxy removes, so that a client cannot choose what the backend takes for its
 * address. Some servers read `_` as `-`.
 */
const FORWARDING = /^(?:forwarded|x[-_]real[-_]ip|x[-_]forwarded[-_].*)$/;
const FRAMING = /^(?:host|content-length|transfer-encoding)$/;
const TRAILER = /^trailer$/;

export const isSecure = ({ socket }: Request): boolean => 'encrypted' in socket;

export function isChunked(request: Request): boolean {
  if (request instanceof IncomingMessage) return request.headers['transfer-encoding'] !== undefined;
  return !request.stream.endAfterHeaders && request.headers['content-length'] === undefined;
}

export const hasBody = (request: Request): boolean =>
  isChunked(request) || Number(request.headers['content-length']) > 0;

/** The request's fields as HTTP/1.1 has them (RFC 9113, 8.2.3 and 8.3.1). */
export function fieldsOf(request: Request): Fields {
  if (request instanceof IncomingMessage) return request.rawHeaders;
  const { authority, headers, rawHeaders } = request;
  const fields = ['Host', authority];
  for (const [name, value] of pairsOf(rawHeaders)) {
    const isReplaced = name.startsWith(':') || name === 'cookie' || (name === 'host' && value === authority);
    // Some small servers know field names only in their usual capitals.
    if (!isReplaced)
      fields.push(
        name.replace(/\b[a-z]/g, (letter) => letter.toUpperCase()),
        value,
      );
  }
  if (headers.cookie !== undefined) fields.push('Cookie', headers.cookie);
  if (isChunked(request)) fields.push('Transfer-Encoding', 'chunked');
  return fields;
}

/**
 * Builds the HTTP/1.1 head of a forwarded request. It needs no escaping, because the servers' parsers have refused line
 * breaks and other control characters in all of its parts.
 */
export function requestHead(request: Request, sendsForwardedFor: boolean, connection: Fields): string {
  const { method = '', url = '', headers } = request;
  const client = clientOf(request.socket);
  const host = request instanceof IncomingMessage ? headers.host : request.authority;
  const fields = endToEnd(fieldsOf(request), FORWARDING);
  if (host === undefined) fields.push('Host', request.socket.localAddress?.replace(/^::ffff:/, '') ?? '');
  if (sendsForwardedFor) fields.push('X-Forwarded-For', client);
  fields.push('X-Real-IP', client, 'X-Forwarded-Proto', isSecure(request) ? 'https' : 'http');
  fields.push('X-Forwarded-Host', host ?? '', ...connection);
  if (headers['te']?.includes('trailers') === true) fields.push('TE', 'trailers');
  return headOf(`${method} ${url} HTTP/1.1`, fields);
}

export function sendBody(request: Request, backend: Writable): void {
  const needsChunks = isChunked(request);
  const onData = (bytes: Buffer): void => {
    if (bytes.length === 0 || !backend.writable) return;
    backend.cork();
    if (needsChunks) backend.write(`${bytes.length.toString(16)}\r\n`);
    if (!backend.write(bytes)) request.pause();
    if (needsChunks) backend.write('\r\n');
    backend.uncork();
  };
  // If the backend refuses an upload early, the rest is discarded, so that the client gets to read the refusal.
  backend.on('drain', () => request.resume()).once('close', () => request.resume());
  request.on('data', onData).once('end', () => {
    // A cancelled HTTP/2 stream ends too, and must not look complete.
    const isCancelled = !(request instanceof IncomingMessage) && request.aborted;
    if (needsChunks && !isCancelled && backend.writable)
      backend.write(headOf('0', endToEnd(endToEnd(request.rawTrailers, FORWARDING), FRAMING)), 'latin1');
  });
}

export function sendInterim(head: ResponseHead, response: Response): void {
  const fields = endToEnd(head.rawHeaders, FRAMING);
  if (response.req.httpVersion === '1.0') return;
  if (head.statusCode === 100) response.writeContinue();
  else if (response instanceof ServerResponse) response.socket?.write(headOf(statusLine(head), fields), 'latin1');
  else response.stream.additionalHeaders({ ...grouped(fields), ':status': head.statusCode });
}

/**
 * Sends a response head to the client. Throws if the client's protocol cannot express it. `isAlone` is true if no body
 * bytes follow for now.
 */
export function sendHead(head: ResponseHead, response: Response, isAlone: boolean): void {
  if (head.statusCode < 200) throw new Error('the client asked for no upgrade');
  const mayHaveTrailers = head.isChunked && response.req.httpVersion !== '1.0';
  const fields = endToEnd(head.rawHeaders, mayHaveTrailers ? undefined : TRAILER);
  if (!(response instanceof ServerResponse)) return void response.writeHead(head.statusCode, grouped(fields));
  response.writeHead(head.statusCode, head.statusMessage, fields);
  // `flushHeaders` would encode the head as UTF-8, although each of its characters stands for one byte.
  if (isAlone) response.write('', 'latin1');
}

export function sendTrailers(trailers: Fields, response: Response): void {
  const fields = endToEnd(trailers, FRAMING);
  if (response instanceof ServerResponse) response.addTrailers(pairsOf(fields));
  else response.addTrailers(grouped(fields));
}

/** Sends a text response from the proxy itself. */
export function sendText(response: Response, status: number, text: string, fields: Fields = []): void {
  const type = fields.includes('Content-Type') ? [] : ['Content-Type', 'text/plain; charset=utf-8'];
  const rawHeaders = [...type, 'X-Content-Type-Options', 'nosniff', 'Cache-Control', 'no-store', ...fields];
  const statusMessage = STATUS_CODES[status] ?? '';
  response.req.resume();
  sendHead({ statusCode: status, statusMessage, rawHeaders, isChunked: false }, response, false);
  response.end(`${text}\n`);
}

export function endToEnd(fields: Fields, dropped?: RegExp): string[] {
  const kept: string[] = [];
  let named = '';
  for (let at = 0; at < fields.length; at += 2) {
    const name = fields[at] ?? '';
    const value = fields[at + 1] ?? '';
    const key = name.toLowerCase();
    if (key === 'connection' && value !== 'keep-alive') named += `,${value}`;
    if (!HOP_BY_HOP.has(key) && dropped?.test(key) !== true) kept.push(name, value);
  }
  if (named === '') return kept;
  const options = named.split(',').map((each) => each.trim().toLowerCase());
  const hopByHop = new Set(options.filter((name) => !FRAMING.test(name)));
  return pairsOf(kept).flatMap((pair) => (hopByHop.has(pair[0].toLowerCase()) ? [] : pair));
}

export const statusLine = ({ statusCode, statusMessage }: ResponseHead): string =>
  `HTTP/1.1 ${String(statusCode)} ${statusMessage}`;

export function headOf(firstLine: string, fields: Fields): string {
  let text = firstLine;
  for (let at = 0; at < fields.length; at += 2) text += `\r\n${fields[at] ?? ''}: ${fields[at + 1] ?? ''}`;
  return `${text}\r\n\r\n`;
}

function pairsOf(fields: Fields): [name: string, value: string][] {
  return fields.flatMap((name, at): [string, string][] => (at % 2 === 0 ? [[name, fields[at + 1] ?? '']] : []));
}

/**
 * Groups fields by name for `node:http2`, which refuses to repeat many fields. Repeated fields are joined into a list
 * where browsers accept that.
 */
function grouped(fields: Fields): OutgoingHttpHeaders {
  const byName = Map.groupBy(pairsOf(fields), ([name]) => name.toLowerCase());
  return Object.fromEntries(
    [...byName].map(([name, pairs]) => {
      const values = pairs.map(([, value]) => value);
      return [name, name === 'set-cookie' || name === 'www-authenticate' ? values : [...new Set(values)].join(', ')];
    }),
  );
}
