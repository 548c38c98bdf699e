/**
 * Parses the responses on one backend connection (RFC 9112). It accepts what browsers do, such as bare line feeds and
 * folded fields. That is safe because the proxy frames each response anew. Pure.
 */

export interface ResponseHead {
  readonly statusCode: number;
  readonly statusMessage: string;
  /** Header names and values, alternating, with one character for each byte. Contains at most one Content-Length. */
  readonly rawHeaders: readonly string[];
  readonly isChunked: boolean;
}

/** The parts of a response that one call of `read` has parsed. */
export interface ResponsePart {
  /** Responses with a status from 100 to 199, except 101. */
  readonly interim: ResponseHead[];
  head: ResponseHead | undefined;
  /** The body bytes of this read. After status 101, the first bytes of the new protocol. */
  body: Buffer | undefined;
  trailers: readonly string[] | undefined;
  isLast: boolean;
}

type State = 'status' | 'headers' | 'body' | 'until-close' | 'size' | 'chunk' | 'chunk-end' | 'trailers' | 'done';

const STATUS_LINE = /^HTTP\/1\.([01]) +(\d{3})(?: ([\t -~\x80-\xff]*))?$/;
const FIELD_NAME = /^[\w!#$%&'*+.^`|~-]+$/;
const FIELD_VALUE = /^[\t -~\x80-\xff]*$/;
const CHUNK_SIZE = /^0*([\da-f]{1,12})[\t ]*(?:;.*)?$/i;
const LINE_FEED = 10;

export class ResponseParser {
  /** False if the server will close the connection, or sent more than the response. */
  isReusable = true;
  readonly #headerBytesMax: number;
  #isHeadRequest = false;
  #state: State = 'done';
  /** The start of a line that has not ended yet. */
  #line = '';
  /** Bytes of all lines since the request or the last body byte. */
  #lineBytes = 0;
  #status: readonly (string | undefined)[] = [];
  #fields: string[] = [];
  /** Bytes left of the body or the chunk. */
  #remaining = 0;

  constructor(headerBytesMax: number) {
    this.#headerBytesMax = headerBytesMax;
  }

  /** Prepares the parser for the response to a request with this method. Call it before each request. */
  expect(method: string): void {
    this.#isHeadRequest = method === 'HEAD';
    this.#state = 'status';
    this.#lineBytes = 0;
  }

  /**
   * Parses the next bytes; null means that the connection has ended. The result holds copies, so `bytes` may be
   * overwritten afterwards.
   */
  read(bytes: Buffer | null): ResponsePart | Error {
    const part: ResponsePart = { interim: [], head: undefined, body: undefined, trailers: undefined, isLast: true };
    if (bytes === null) {
      this.isReusable = false;
      return this.#state === 'until-close' ? part : new Error('it closed the connection');
    }
    const chunks: Buffer[] = [];
    let at = 0;
    while (at < bytes.length && this.#state !== 'done') {
      if (this.#remaining > 0) {
        const size = Math.min(this.#remaining, bytes.length - at);
        chunks.push(bytes.subarray(at, at + size));
        at += size;
        this.#remaining -= size;
        this.#lineBytes = 0;
        if (this.#remaining === 0) this.#state = this.#state === 'chunk' ? 'chunk-end' : 'done';
        continue;
      }
      const found = bytes.indexOf(LINE_FEED, at);
      const end = found < 0 ? bytes.length : found + 1;
      const text = this.#line + bytes.toString('latin1', at, end);
      this.#lineBytes += end - at;
      this.#line = found < 0 ? text : '';
      at = end;
      const isValid = found < 0 || this.#onLine(text.slice(0, text.endsWith('\r\n') ? -2 : -1), part);
      if (!isValid || this.#lineBytes > this.#headerBytesMax) return new Error('it sent an invalid response');
    }
    if (at < bytes.length) this.isReusable = false;
    if (chunks.length > 0) part.body = Buffer.concat(chunks);
    part.isLast = this.#state === 'done';
    return part;
  }

  /** Returns whether the line is valid. */
  #onLine(line: string, part: ResponsePart): boolean {
    if (this.#state === 'status') {
      if (line === '') return true;
      this.#status = STATUS_LINE.exec(line) ?? [];
      this.#fields = [];
      this.#state = 'headers';
      return this.#status.length > 0;
    }
    if (this.#state === 'size') {
      this.#remaining = Number.parseInt(CHUNK_SIZE.exec(line)?.[1] ?? '', 16);
      this.#fields = [];
      this.#state = this.#remaining === 0 ? 'trailers' : 'chunk';
      return !Number.isNaN(this.#remaining);
    }
    if (this.#state === 'chunk-end') {
      this.#state = 'size';
      return line === '';
    }
    if (line !== '') return this.#onField(line);
    if (this.#state === 'headers') return this.#onHead(part);
    if (this.#fields.length > 0) part.trailers = this.#fields;
    this.#state = 'done';
    return true;
  }

  #onField(line: string): boolean {
    if (!FIELD_VALUE.test(line)) return false;
    if (isBlank(line[0])) {
      const folded = this.#fields.pop();
      this.#fields.push(trim(`${folded ?? ''} ${trim(line)}`));
      return folded !== undefined;
    }
    const colon = line.indexOf(':');
    const name = trim(line.slice(0, colon));
    this.#fields.push(name, trim(line.slice(colon + 1)));
    return colon > 0 && FIELD_NAME.test(name);
  }

  #onHead(part: ResponsePart): boolean {
    const [, minorVersion, code, statusMessage = ''] = this.#status;
    const framing = framingOf(this.#fields);
    if (framing === undefined) return false;
    const { rawHeaders, length, isChunked, connection } = framing;
    const statusCode = Number(code);
    const hasBody = !this.#isHeadRequest && statusCode !== 204 && statusCode !== 304;
    const head = { statusCode, statusMessage, rawHeaders, isChunked: isChunked && hasBody };
    if (statusCode >= 100 && statusCode < 200 && statusCode !== 101) {
      part.interim.push(head);
      this.#state = 'status';
      return true;
    }
    part.head = head;
    const isPersistent = minorVersion === '1' ? !connection.includes('close') : connection.includes('keep-alive');
    this.isReusable = isPersistent && !(isChunked && length !== undefined);
    if (statusCode === 101 || (hasBody && !isChunked && length === undefined)) {
      this.#state = 'until-close';
      this.#remaining = Infinity;
    } else if (head.isChunked) this.#state = 'size';
    else {
      this.#remaining = hasBody ? Number(length) : 0;
      this.#state = this.#remaining > 0 ? 'body' : 'done';
    }
    return true;
  }
}

interface Framing {
  /** The header fields, without Transfer-Encoding and without a Content-Length that it overrides. */
  readonly rawHeaders: readonly string[];
  readonly length: string | undefined;
  readonly isChunked: boolean;
  readonly connection: string;
}

/**
 * Returns how the response's body is delimited. Returns undefined for invalid or conflicting lengths, and for transfer
 * codings that would reach the client undecoded.
 */
function framingOf(fields: readonly string[]): Framing | undefined {
  const rawHeaders: string[] = [];
  let length: string | undefined;
  let isChunked = false;
  let connection = '';
  for (let at = 0; at < fields.length; at += 2) {
    const name = fields[at] ?? '';
    const value = fields[at + 1] ?? '';
    const key = name.toLowerCase();
    if (key === 'connection') connection += value.toLowerCase();
    if (key === 'content-length') {
      const values = value.split(',').map(trim);
      const first = length ?? values[0] ?? '';
      if (!/^\d{1,15}$/.test(first) || values.some((each) => each !== first)) return undefined;
      length = first;
    } else if (key !== 'transfer-encoding') rawHeaders.push(name, value);
    else if (value.toLowerCase() === 'chunked') isChunked = true;
    else if (value.toLowerCase() !== 'identity') return undefined;
  }
  // Content-Length comes last, because `node:http` decodes a Content-Disposition that follows it as UTF-8.
  if (length !== undefined && !isChunked) rawHeaders.push('Content-Length', length);
  return { rawHeaders, length, isChunked, connection };
}

const isBlank = (character: string | undefined): boolean => character === ' ' || character === '\t';

/** Removes spaces and tabs at both ends. `String.trim` would also remove the byte 0xA0, which ends "à" in UTF-8. */
function trim(text: string): string {
  let start = 0;
  let end = text.length;
  while (start < end && isBlank(text[start])) start += 1;
  while (end > start && isBlank(text[end - 1])) end -= 1;
  return text.slice(start, end);
}
