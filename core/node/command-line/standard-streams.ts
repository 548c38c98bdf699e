/** Corrects the cases in which Node's standard streams lose data without an error. */
import { createReadStream, fstatSync, writeSync } from 'node:fs';
import { Writable } from 'node:stream';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';

/** Returns a stream that writes synchronously to a file descriptor, as Node's stdout does for a file. */
export function descriptorWriter(descriptor: number): Writable {
  return new Writable({
    write(chunk: Buffer, _encoding, done): void {
      try {
        for (let written = 0; written < chunk.length;) written += writeSync(descriptor, chunk, written);
      } catch (error) {
        done(error as Error);
        return;
      }
      done();
    },
  });
}

/** Makes `< /dev/sda` and `> /dev/sda` transfer their data, and `< FOLDER` fail. Call it before either stream is used. */
export function repairStandardStreams(): void {
  if (process.platform === 'win32') return;
  const input = fstatSync(0);
  if (input.isBlockDevice() || input.isDirectory())
    Object.defineProperty(process, 'stdin', { value: createReadStream('', { fd: 0, autoClose: false }) });
  if (fstatSync(1).isBlockDevice()) Object.defineProperty(process, 'stdout', { value: descriptorWriter(1) });
}

/**
 * Makes stdin fail instead of ending normally after Ctrl-C, so that partial input never looks complete. Ctrl-C also
 * ends the program that writes to the pipe, and Node reports the end of input before the signal. Call this before stdin
 * is used.
 */
export function failInputOnInterrupt(signal: AbortSignal): void {
  const open = Object.getOwnPropertyDescriptor(process, 'stdin')?.get?.bind(process) as
    | (() => NodeJS.ReadStream)
    | undefined;
  if (open === undefined) return;
  const guarded = (): NodeJS.ReadStream => {
    const stdin = open();
    Object.defineProperty(process, 'stdin', { value: stdin });
    const push = stdin.push.bind(stdin);
    const end = (): unknown =>
      signal.reason === 'interrupted'
        ? stdin.on('error', () => undefined).destroy(new Fault(ERROR_CODE.interrupted, 'interrupted'))
        : push(null);
    stdin.push = (chunk: unknown, encoding): boolean => {
      if (chunk !== null) return push(chunk, encoding);
      // The second `setImmediate` runs after a poll phase of the event loop, which delivers pending signals.
      setImmediate(() => setImmediate(end));
      return false;
    };
    return stdin;
  };
  Object.defineProperty(process, 'stdin', { get: guarded });
}
