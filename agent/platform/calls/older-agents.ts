/**
 * Recognizes errors from an older agent that lacks a method or a field. They have the code of any invalid request, so
 * only the message distinguishes them.
 */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';

/** Matches the error messages for an unknown method, change or operation. */
const UNKNOWN_METHOD = /does not support this request|^no method | has no operation /;
const UNKNOWN_FIELD = /: (?:unknown field |Unrecognized key)/;

/** Whether the error means that the called agent lacks the method, or a field of its input. */
export function isUnsupportedByPeer(error: unknown): boolean {
  return (
    isFault(error, ERROR_CODE.invalidRequest) &&
    (UNKNOWN_METHOD.test(error.message) || UNKNOWN_FIELD.test(error.message))
  );
}

/**
 * Returns a `.catch` handler that gives `fallback` if the peer is too old for the request, and rethrows other errors.
 */
export function ifUnsupported<Fallback>(fallback: Fallback): (error: unknown) => Fallback {
  return (error) => {
    if (!isUnsupportedByPeer(error)) throw error;
    return fallback;
  };
}
