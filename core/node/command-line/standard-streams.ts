/** Node gives an empty stdin for a block device or a folder, and a stdout that discards everything for a block device, without an error. */
import { createReadStream, fstatSync, writeSync } from 'node:fs';
import { Writable } from 'node:stream';

/** Writes synchronously, as Node's stdout does for a file. */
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
  if (input.isBlockDevice() || input.isDirectory()) Object.defineProperty(process, 'stdin', { value: createReadStream('', { fd: 0, autoClose: false }) });
  if (fstatSync(1).isBlockDevice()) Object.defineProperty(process, 'stdout', { value: descriptorWriter(1) });
}
