/**
 * Encodes the three TPM 2.0 commands that the binding needs (TPM 2.0 Library, parts 2 and 3). Pure. Responses are bounds-checked; a malformed one yields
 * `undefined`.
 */
import { concat } from '#core/bytes/bytes.ts';

const TAG_PLAIN = 0x8001;
const TAG_SESSIONS = 0x8002;
const COMMAND_CREATE_PRIMARY = 0x131;
const COMMAND_HMAC = 0x155;
const COMMAND_FLUSH = 0x165;
const HANDLE_OWNER = 0x4000_0001;
const HANDLE_PASSWORD = 0x4000_0009;
const ALGORITHM_HMAC = 0x0005;
const ALGORITHM_KEYED_HASH = 0x0008;
const ALGORITHM_SHA256 = 0x000b;
/** The key's TPMA_OBJECT attributes: fixedTPM, fixedParent, sensitiveDataOrigin, userWithAuth, noDA and sign. */
const ATTRIBUTES = 0x2 | 0x10 | 0x20 | 0x40 | 0x400 | 0x4_0000;

/** A TPM's response: its return code, and the bytes after the header. */
export interface TpmResponse {
  readonly code: number;
  readonly body: Uint8Array;
}

/**
 * Encodes the command that creates an HMAC key in the owner hierarchy, derived from the TPM's own seed and `unique`.
 * The same template gives the same key every time on the same TPM, and another key on every other TPM; once the TPM has
 * been cleared, the key is gone. Nothing is stored.
 */
export function createHmacPrimary(unique: Uint8Array): Uint8Array {
  const template = concat(
    u16(ALGORITHM_KEYED_HASH),
    u16(ALGORITHM_SHA256),
    u32(ATTRIBUTES),
    sized(new Uint8Array(0)), // no policy
    u16(ALGORITHM_HMAC),
    u16(ALGORITHM_SHA256),
    sized(unique),
  );
  const sensitive = sized(concat(sized(new Uint8Array(0)), sized(new Uint8Array(0))));
  return command(
    TAG_SESSIONS,
    COMMAND_CREATE_PRIMARY,
    concat(u32(HANDLE_OWNER), emptyPassword(), sensitive, sized(template), sized(new Uint8Array(0)), u32(0)),
  );
}

/** Encodes the command that computes the HMAC-SHA-256 of `data` with a loaded key. */
export function hmacWith(handle: number, data: Uint8Array): Uint8Array {
  return command(TAG_SESSIONS, COMMAND_HMAC, concat(u32(handle), emptyPassword(), sized(data), u16(ALGORITHM_SHA256)));
}

/** Encodes the command that unloads a key. A TPM has room for only three loaded keys. */
export function flush(handle: number): Uint8Array {
  return command(TAG_PLAIN, COMMAND_FLUSH, u32(handle));
}

/** Splits a TPM response into its code and body. Returns undefined if its declared length is wrong. */
export function parseResponse(bytes: Uint8Array): TpmResponse | undefined {
  if (bytes.length < 10) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return view.getUint32(2) === bytes.length ? { code: view.getUint32(6), body: bytes.subarray(10) } : undefined;
}

/**
 * Parses the handle and public area of a created key from a response's body. Returns undefined if the body is
 * malformed.
 */
export function parsePrimary(
  body: Uint8Array,
): { readonly handle: number; readonly publicArea: Uint8Array } | undefined {
  if (body.length < 8) return undefined;
  const publicArea = sizedAt(body, 8);
  return publicArea === undefined
    ? undefined
    : { handle: new DataView(body.buffer, body.byteOffset).getUint32(0), publicArea };
}

/** Parses the digest from the body of an HMAC response. Returns undefined if the body is malformed. */
export function parseDigest(body: Uint8Array): Uint8Array | undefined {
  return sizedAt(body, 4);
}

function sizedAt(bytes: Uint8Array, offset: number): Uint8Array | undefined {
  if (offset + 2 > bytes.length) return undefined;
  const length = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength).getUint16(offset);
  return length > 0 && offset + 2 + length <= bytes.length ? bytes.slice(offset + 2, offset + 2 + length) : undefined;
}

function command(tag: number, code: number, body: Uint8Array): Uint8Array {
  return concat(u16(tag), u32(10 + body.length), u32(code), body);
}

/** The authorisation area for an empty password: size, session handle, empty nonce, no attributes, empty password. */
function emptyPassword(): Uint8Array {
  return concat(u32(9), u32(HANDLE_PASSWORD), u16(0), new Uint8Array(1), u16(0));
}

function sized(bytes: Uint8Array): Uint8Array {
  return concat(u16(bytes.length), bytes);
}

function u16(value: number): Uint8Array {
  return new Uint8Array([value >> 8, value & 255]);
}

function u32(value: number): Uint8Array {
  return new Uint8Array([value >>> 24, (value >> 16) & 255, (value >> 8) & 255, value & 255]);
}
