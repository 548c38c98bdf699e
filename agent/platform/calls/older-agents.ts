/** Recognizes what an older agent lacks. It answers with the code of an invalid request, so only the message tells them apart. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';

/** As every release words it; "no method" is from 0.1. */
const UNKNOWN_METHOD = /does not support this request|^no method | has no operation /;
const UNKNOWN_FIELD = /: (?:unknown field |Unrecognized key)/;

/** The agent that was called does not have the method, or a field of its input. */
export function isUnsupportedByPeer(error: unknown): boolean {
  return (
    isFault(error, ERROR_CODE.invalidRequest) &&
    (UNKNOWN_METHOD.test(error.message) || UNKNOWN_FIELD.test(error.message))
  );
}

/** For `.catch`: the fallback for an older agent. Other errors are thrown again. */
export function ifUnsupported<Fallback>(fallback: Fallback): (error: unknown) => Fallback {
  return (error) => {
    if (!isUnsupportedByPeer(error)) throw error;
    return fallback;
  };
}
