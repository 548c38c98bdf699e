/**
 * Runs a command that another mesh has requested. The task ID derives from the request, so a new gateway can find the
 * task and it never starts twice.
 */
import { isFault } from '#core/errors/fault.ts';
import { type SiteOutcome, OUTPUT_BYTES_MAX } from './public/site-codec.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import { limitsOf } from './public/sites.ts';
import { isOver } from './public/task.ts';
import type { Tasks } from './tasks.ts';
import { TranscriptReader } from './public/transcript.ts';

/** Another mesh's request to run a command. */
export interface SiteRequest {
  /** The task's ID: 16 hexadecimal digits. */
  readonly id: string;
  readonly command: readonly string[];
  /** True if the task may have been started already. The gateway then looks for it instead of starting it. */
  readonly mayHaveBegun: boolean;
  readonly rights?: readonly string[];
}

/** Places and runs the command, and waits for it. */
export async function runForSite(
  tasks: Tasks,
  { id, command, mayHaveBegun, rights = [] }: SiteRequest,
): Promise<SiteOutcome | 'failed' | 'unknown-outcome'> {
  const limits = limitsOf(rights);
  if (!mayHaveBegun)
    await tasks.runFor({
      id,
      command,
      environment: {},
      timeoutMs: limits.timeoutMs,
      memoryBytes: limits.memoryBytes,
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
    // The task may have started on a node that is now gone or unreachable.
    if (isFault(error)) return 'unknown-outcome';
    throw error;
  }
}
