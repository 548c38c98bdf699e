/** The errors of streams, and the encoding that carries a handler's error to the client. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, faultFromReport, isFault } from '#core/errors/fault.ts';
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import { STREAM_LIMITS as LIMITS } from '#mesh/streams/limits.ts';
import { silenceMsMaxOf, type StreamState } from '#mesh/streams/multiplexer.ts';

/** The length to which each text of an error is truncated, so that three such texts fit the smallest frame. */
const TEXT_CHARACTERS_MAX = 400;

export function encodeError(error: unknown): Uint8Array {
  const { code, message, effect, changedNothing, next, retry, exit } = isFault(error)
    ? error
    : new Fault(ERROR_CODE.peerRefused, error instanceof Error ? error.message : 'the handler failed');
  const writer = new RmpWriter();
  for (const text of [code, message, effect, next, retry, String(exit)])
    writer.str(Buffer.from(text.slice(0, TEXT_CHARACTERS_MAX)).toString());
  writer.bool(changedNothing);
  return writer.copy();
}

export function decodeError(trailer: Uint8Array, peerName: string): Fault {
  const reader = new RmpReader(trailer);
  const text = (): string => printable(reader.str(3 * TEXT_CHARACTERS_MAX) ?? '');
  const report = {
    code: text(),
    message: `${peerName}: ${text()}`,
    effect: text(),
    next: text(),
    retry: text(),
    exit: Number(text()),
  };
  return faultFromReport({ ...report, changedNothing: reader.flag() });
}

export function closeFault(stream: StreamState, peerName: string): Fault {
  switch (stream.closed ?? 'finished') {
    case 'finished':
      return new Fault(ERROR_CODE.streamClosed, `the stream with ${peerName} has ended`);
    case 'cancelled':
      return new Fault(ERROR_CODE.streamClosed, `the stream with ${peerName} was cancelled`);
    case 'dropped':
      return new Fault(ERROR_CODE.streamCutOff, `${peerName} cancelled the stream, or was restarted`);
    case 'timeout':
      return new Fault(
        ERROR_CODE.streamCutOff,
        `${peerName} has not responded for ${silenceMsMaxOf(stream) / SECOND} s`,
      );
    case 'violation':
      return new Fault(ERROR_CODE.streamCutOff, `${peerName} exceeded the limits of the stream`);
    case 'unreachable':
      return new Fault(ERROR_CODE.noLinkToPeer, `there is no link to ${peerName}`);
    case 'busy':
      return new Fault(
        ERROR_CODE.tooManyStreams,
        `${peerName} serves at most ${LIMITS.streamsPerPeerMax} streams per member and ${LIMITS.streamsMax} in total`,
      );
  }
}
