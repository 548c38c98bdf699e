/** Parses the responses on one connection with llhttp, as `node:http` does, but creates no stream for each. */

/** Node's binding is not documented. The executable fixes Node's version, and `proxy.test.ts` covers what is used here. */
interface Binding {
  [callback: number]: unknown;
  initialize(type: number, resource: object, headerBytesMax: number): void;
  execute(bytes: Uint8Array): number | Error;
  finish(): Error | undefined;
  close(): void;
}
type Constant = 'RESPONSE' | 'kOnMessageBegin' | 'kOnHeaders' | 'kOnHeadersComplete' | 'kOnBody' | 'kOnMessageComplete';
const { HTTPParser } = process.getBuiltinModule('_http_common') as {
  HTTPParser: (new () => Binding) & Record<Constant, number>;
};

type HeadArguments = [
  major: number,
  minor: number,
  headers: string[] | undefined,
  method: unknown,
  url: unknown,
  statusCode: number,
  statusMessage: string,
  isUpgrade: boolean,
  isPersistent: boolean,
];

export interface ResponseHead {
  readonly statusCode?: number | undefined;
  readonly statusMessage?: string | undefined;
  /** Names and values in turn. */
  readonly rawHeaders: readonly string[];
}

/** What one read added to a response. */
export interface ResponsePart {
  head: ResponseHead | undefined;
  body: Buffer | undefined;
  isLast: boolean;
}

export class ResponseParser {
  /** False if the server will close the connection, or sent more than the response. */
  isReusable = true;
  readonly #binding = new HTTPParser();
  #isHeadRequest = false;
  #isInterim = false;
  #isComplete = false;
  #headers: string[] = [];
  #head: ResponseHead | undefined;
  #chunks: Buffer[] = [];

  constructor(headerBytesMax: number) {
    const binding = this.#binding;
    binding.initialize(HTTPParser.RESPONSE, {}, headerBytesMax);
    binding[HTTPParser.kOnMessageBegin] = (): void => {
      this.#headers = [];
      if (this.#isComplete) this.isReusable = false;
    };
    // Long lists of headers arrive here in batches, and so do trailers, which are dropped.
    binding[HTTPParser.kOnHeaders] = (headers: string[]): void => {
      this.#headers = this.#headers.concat(headers);
    };
    binding[HTTPParser.kOnHeadersComplete] = (
      ...[, , headers, , , statusCode, statusMessage, , isPersistent]: HeadArguments
    ): number => {
      if (this.#isComplete) return 0;
      this.#isInterim = statusCode >= 100 && statusCode < 200 && statusCode !== 101;
      if (this.#isInterim) return 0;
      this.#head = { statusCode, statusMessage, rawHeaders: headers ?? this.#headers };
      this.isReusable = isPersistent && statusCode !== 101;
      // 1 means that no body follows, whatever the headers say.
      return Number(this.#isHeadRequest || statusCode === 204 || statusCode === 304);
    };
    binding[HTTPParser.kOnBody] = (chunk: Buffer): void => void (this.#isComplete || this.#chunks.push(chunk));
    binding[HTTPParser.kOnMessageComplete] = (): void => {
      this.#isComplete ||= !this.#isInterim;
    };
  }

  /** Call before each request. */
  expect(method: string): void {
    this.#isHeadRequest = method === 'HEAD';
    this.#isComplete = false;
  }

  /** Null is the end of the connection. The result holds copies, so `bytes` may be overwritten afterwards. */
  read(bytes: Uint8Array | null): ResponsePart | Error {
    const result = bytes === null ? this.#binding.finish() : this.#binding.execute(bytes);
    if (bytes === null || result instanceof Error) {
      this.isReusable = false;
      if (!this.#isComplete)
        return new Error(bytes === null ? 'it closed the connection' : 'it sent an invalid response', {
          cause: result,
        });
    }
    const part = {
      head: this.#head,
      body: this.#chunks.length > 1 ? Buffer.concat(this.#chunks) : this.#chunks[0],
      isLast: this.#isComplete,
    };
    this.#head = undefined;
    this.#chunks = [];
    return part;
  }

  /** Frees the native parser, which is not garbage-collected. */
  close(): void {
    this.#binding.close();
  }
}
