/** Feeding input to a program and collecting its output within a bound; shared by every session. */
import { Readable, type Writable } from 'node:stream';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';

/**
 * Keeps the first `bytesMax` bytes of a program's output and drops the rest, so that the output cannot fill the memory.
 */
export class OutputCollector {
  readonly #bytesMax: number;
  readonly #chunks: Buffer[] = [];
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  add(chunk: Buffer): void {
    const room = this.#bytesMax - this.#bytes;
    if (room <= 0) return;
    const kept = chunk.length > room ? chunk.subarray(0, room) : chunk;
    this.#chunks.push(kept);
    this.#bytes += kept.length;
  }

  text(): string {
    return Buffer.concat(this.#chunks).toString('utf8');
  }
}

/**
 * Writes all of `input` to a program, then closes the stream. If the program stops reading early (EPIPE), its exit code
 * decides the result. An unreadable input is reported through `onFault`.
 */
export function pipeInput(
  input: Uint8Array | string | Readable | undefined,
  into: Writable,
  onFault: (fault: Fault) => void,
): void {
  into.on('error', () => {
    if (input instanceof Readable) input.destroy();
  });
  if (input === undefined) into.end();
  else if (input instanceof Readable) {
    input.on('error', (error) =>
      onFault(
        new Fault(ERROR_CODE.hostStepFailed, `the data to send could not be read: ${error.message}`, { cause: error }),
      ),
    );
    input.pipe(into);
  } else into.end(input);
}
