/**
 * Returns a task's result files (`--output`). The sandbox appends the files to standard output: a marker, then "SIZE
 * MODE PATH\0" and the bytes of each file, then "\0". The files are therefore read with the task's own rights, and
 * share its flow control and storage.
 */
import { createHash } from 'node:crypto';
import { closeSync, mkdirSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { bytesOf, encodePath } from '#core/node/local-path.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import type { TaskOrder } from './task.ts';

const HEADER_BYTES_MAX = 8_192;
/**
 * The shell script that runs a command and then appends its result files. It uses `dd` for large files, because `head`
 * writes 8 KiB at a time and each write costs the agent a read.
 */
const SEND_FILES = String.raw`marker=$1; paths=$2; shift 2; "$@"; code=$?
printf '\377%s' "$marker"; set -f; IFS='
'
each='for f; do
  [ -f "$f" ] && { [ ! -L "$f" ] || [ "$f" = "./$path" ]; } || { echo "robonet: $f is not a regular file, and was left out" >&2; continue; }
  s=$(stat -Lc "%s %a" "$f"); n=${'${s% *}'}
  { printf "%s %s\0" "$s" "$f"
    if [ $n -gt 65536 ] && dd iflag=count_bytes count=0 2>/dev/null; then dd iflag=count_bytes bs=256k count=$n 2>/dev/null; else head -c $n; fi; } < "$f"
done'
for path in $paths; do
  [ -e "./$path" ] || { echo "robonet: the command did not create $path" >&2; [ $code -ne 0 ] || code=1; continue; }
  if [ -f "./$path" ]; then (set -e -- "./$path"; eval "$each"); else find -H "./$path" ! -type d -exec sh -ec "$each" sh {} +; fi
  [ $? -eq 0 ] || exit 74
done; printf '\0'; exit $code`;

export const markerOf = (id: string): string => createHash('sha256').update(`files ${id}`).digest('hex');

export function withOutputs(
  { id, outputs }: Pick<TaskOrder, 'id' | 'outputs'>,
  command: readonly string[],
): readonly string[] {
  return outputs === undefined
    ? command
    : ['/bin/sh', '-c', SEND_FILES, 'sh', markerOf(id), outputs.join('\n'), ...command];
}

export interface ResultFile {
  write(bytes: Uint8Array): void;
  /** Completes the file, and returns its path. */
  finish(): string;
  abort(): void;
}

export interface ResultSink {
  /** Opens a result file for writing. `path` is encoded with `encodePath`. */
  open(path: string, mode: number): ResultFile;
}

function openInFolder(folder: string, name: string, mode: number): ResultFile {
  const path = join(encodePath(folder), name);
  const partial = bytesOf(join(dirname(path), `.robonet-${String(process.pid)}.part`));
  mkdirSync(bytesOf(dirname(path)), { recursive: true });
  const descriptor = openSync(partial, 'wx', mode);
  return {
    write: (bytes) => writeFileSync(descriptor, bytes),
    finish: () => {
      closeSync(descriptor);
      renameSync(partial, bytesOf(path));
      return path;
    },
    abort: () => {
      closeSync(descriptor);
      rmSync(partial, { force: true });
    },
  };
}

/** Separates a task's standard output from its files, and saves those under the wanted paths. A file appears only when complete. */
export class ResultFiles {
  readonly saved: string[] = [];
  readonly #marker: Buffer;
  readonly #wanted: readonly string[];
  readonly #target: string | ResultSink;
  #phase: 'output' | 'files' | 'done' = 'output';
  #pending: Buffer = Buffer.alloc(0);
  #left = 0;
  #file: ResultFile | undefined;

  /**
   * `wanted` lists the paths from `--output`. `target` is the local folder to save the files in, or a sink that
   * receives them.
   */
  constructor(id: string, wanted: readonly string[], target: string | ResultSink) {
    this.#marker = Buffer.from(`\u00FF${markerOf(id)}`, 'latin1');
    this.#wanted = wanted.map((path) => posix.join('/', encodePath(path), '/'));
    this.#target = target;
  }

  /** Consumes a chunk of standard output, saves any file data in it, and returns the part that is ordinary output. */
  push(data: Uint8Array): Uint8Array {
    // Within a file nothing is held back, so its bytes need no copy.
    this.#pending =
      this.#pending.length === 0 && data.length <= this.#left
        ? Buffer.from(data.buffer, data.byteOffset, data.length)
        : Buffer.concat([this.#pending, data]);
    const output = this.#phase === 'output' ? this.#takeOutput() : Buffer.alloc(0);
    try {
      while (this.#phase === 'files' && this.#takeFile());
    } catch (error) {
      if (typeof this.#target !== 'string') throw error;
      throw new Fault(
        ERROR_CODE.invalidTask,
        `a result file cannot be saved in ${this.#target}: ${fileTrouble(error)}`,
        {
          cause: error,
          effect: 'The command has run.',
          next: inTerminal('Give another --output-dir.'),
        },
      );
    }
    return this.#phase === 'done' ? Buffer.concat([output, this.#take(Infinity)]) : output;
  }

  /**
   * Ends the current attempt: removes an incomplete file, and resets the parser. Returns the ordinary output that was
   * held back, and whether all files arrived.
   */
  end(): { readonly rest: Uint8Array; readonly isComplete: boolean } {
    const rest = this.#take(Infinity);
    const result = {
      rest: this.#phase === 'output' ? rest : Buffer.alloc(0),
      isComplete: this.#phase === 'done' || this.#wanted.length === 0,
    };
    this.#file?.abort();
    this.#phase = 'output';
    this.#left = 0;
    this.#file = undefined;
    return result;
  }

  #takeOutput(): Buffer {
    const at = this.#pending.indexOf(this.#marker);
    if (at !== -1) {
      this.#phase = 'files';
      return this.#take(at + this.#marker.length).subarray(0, at);
    }
    const last = this.#pending.lastIndexOf(0xff);
    return this.#take(last !== -1 && this.#marker.includes(this.#pending.subarray(last)) ? last : Infinity);
  }

  /** Consumes buffered bytes of the current or next file. Returns whether that completed the file. */
  #takeFile(): boolean {
    if (this.#left === 0) {
      const end = this.#pending.indexOf(0);
      if (end === -1 && this.#pending.length > HEADER_BYTES_MAX) throw new Error('its header is too long');
      const header = this.#take(end + 1);
      if (end === 0) this.#phase = 'done';
      if (end <= 0) return false;
      this.#open(encodePath(header.subarray(0, end)));
    }
    const bytes = this.#take(this.#left);
    this.#left -= bytes.length;
    this.#file?.write(bytes);
    if (this.#file !== undefined && this.#left === 0) {
      const file = this.#file;
      this.#file = undefined;
      this.saved.push(file.finish());
    }
    return this.#left === 0;
  }

  #open(header: string): void {
    const [, size, mode = '', name] = /^(\d{1,15}) ([0-7]{1,4}) (.+)$/s.exec(header) ?? [];
    if (name === undefined || name.split(/[/\\]/).includes('..')) throw new Error('its header is invalid');
    this.#left = Number(size);
    if (!this.#wanted.some((prefix) => posix.join('/', name, '/').startsWith(prefix))) return;
    const permissions = Number.parseInt(mode, 8) & 0o777;
    this.#file =
      typeof this.#target === 'string'
        ? openInFolder(this.#target, name, permissions)
        : this.#target.open(name, permissions);
  }

  #take(count: number): Buffer {
    const taken = this.#pending.subarray(0, count);
    this.#pending = this.#pending.subarray(taken.length);
    return taken;
  }
}
