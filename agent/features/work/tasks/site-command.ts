/**
 * Encodes and runs a command requested by another mesh. The task ID derives from the request, so a new gateway can find the task and it never starts twice.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { isFault } from '#core/errors/fault.ts';
import { FEDERATION_LIMITS } from '#mesh/federation/limits.ts';
import { encodeFields, readFields } from '#mesh/hcth/fields.ts';
import { TASK_LIMITS as LIMITS } from './limits.ts';
import { isOver } from './task.ts';
import type { Tasks } from './tasks.ts';
import { TranscriptReader } from './transcript.ts';

/** The result that is sent to the other mesh. It contains no machine names. */
export interface SiteOutcome {
  readonly exitCode: number;
  readonly stdout: Uint8Array;
  readonly stderr: Uint8Array;
  /** Output bytes that were cut off. */
  readonly moreBytes: number;
}

/** The request of another mesh. */
export interface SiteRequest {
  /** 16 hexadecimal digits. */
  readonly id: string;
  readonly command: readonly string[];
  /** Looks for the existing task instead of starting one. */
  readonly mayHaveBegun: boolean;
}

const OUTPUT_BYTES_MAX = FEDERATION_LIMITS.messageBodyBytesMax - 64;

export function encodeSiteCommand(command: readonly string[]): Uint8Array {
  return encodeFields({ w: command });
}

export function decodeSiteCommand(body: Uint8Array): readonly string[] | undefined {
  const fields = readFields(body);
  const words = fields.list('w', LIMITS.wordsMax).filter((word) => typeof word === 'string' && !word.includes('\0'));
  const command = words.map(String);
  return fields.sound && command.length > 0 && bytesEqual(encodeSiteCommand(command), body) ? command : undefined;
}

export function encodeSiteOutcome({ exitCode, stdout, stderr, moreBytes }: SiteOutcome): Uint8Array {
  return encodeFields({ x: exitCode, o: stdout, e: stderr, n: moreBytes });
}

export function decodeSiteOutcome(body: Uint8Array): SiteOutcome | undefined {
  const fields = readFields(body);
  const outcome = {
    exitCode: fields.integer('x', 0, 255),
    stdout: fields.blob('o', OUTPUT_BYTES_MAX),
    stderr: fields.blob('e', OUTPUT_BYTES_MAX),
    moreBytes: fields.integer('n', 0, Number.MAX_SAFE_INTEGER),
  };
  return fields.sound ? outcome : undefined;
}

/** Places and runs the command, and waits for it. */
export async function runForSite(
  tasks: Tasks,
  { id, command, mayHaveBegun }: SiteRequest,
): Promise<SiteOutcome | 'failed' | 'unknown-outcome'> {
  if (!mayHaveBegun)
    await tasks.runFor({
      id,
      command,
      environment: {},
      timeoutMs: LIMITS.siteTimeoutMs,
      memoryBytes: null,
      input: false,
      attempt: 1,
    });
  const written = { 1: [] as Uint8Array[], 2: [] as Uint8Array[] };
  let room = OUTPUT_BYTES_MAX;
  let moreBytes = 0;
  let offset = 0;
  const reader = new TranscriptReader((stream, data) => {
    const part = data.slice(0, room);
    written[stream].push(part);
    room -= part.length;
    moreBytes += data.length - part.length;
  });
  try {
    for (;;) {
      const { task, output } = await tasks.read(id, offset, LIMITS.waitMsMax);
      const bytes = Buffer.from(output, 'base64');
      offset += bytes.length;
      reader.push(bytes);
      if (!isOver(task) || offset < task.outputBytes) continue;
      if (task.state === 'unknown') return 'unknown-outcome';
      if (task.state !== 'done') return 'failed';
      return {
        exitCode: task.exitCode ?? 255,
        stdout: Buffer.concat(written[1]),
        stderr: Buffer.concat(written[2]),
        moreBytes,
      };
    }
  } catch (error) {
    // It may have started on a node that is now gone or unreachable.
    if (isFault(error)) return 'unknown-outcome';
    throw error;
  }
}
