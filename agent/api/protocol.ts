/**
 * The local API is HTTP over a UNIX socket: `POST /v1/METHOD` with a JSON body, answered by `{ v, result }` or `{ v, error }`.
 * A streaming method answers with one JSON item per line, or with raw bytes. `GET /v1/events` streams events.
 */

export const API_VERSION = 1;

/** Carries the input as base64url JSON when the request body is raw bytes. */
export const INPUT_HEADER = 'robonet-input';

/** Carries an operator's session token. `GET /v1/node` returns the identity to sign it for. */
export const SESSION_HEADER = 'robonet-session';

/** Present in the response of a method that changes something, unless it was a dry run. */
export const WRITE_HEADER = 'robonet-write';

/** The trailer that carries an error, as base64url JSON, once a streamed response has begun. */
export const ERROR_TRAILER = 'robonet-error';

/**
 * A request header for clients that cannot read trailers. With the value `abort`, an error during a stream leaves the
 * response incomplete.
 */
export const STREAM_ERRORS_HEADER = 'robonet-stream-errors';

export const STREAM_TYPES = { items: 'application/x-ndjson', bytes: 'application/octet-stream' } as const;

export function encodeField(value: unknown): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url');
}

/** The error message for an unknown method. Commands recognize an older agent by it. */
export const UNKNOWN_METHOD = 'the running agent does not support this request';
