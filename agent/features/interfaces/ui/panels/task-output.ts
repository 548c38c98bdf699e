/** The end of a task's output as plain text. */
import { stripVTControlCharacters } from 'node:util';
import type { TaskView } from '#agent/features/work/tasks/public/task.ts';
import { TranscriptReader } from '#agent/features/work/tasks/public/transcript.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';

/** The most bytes of a task's output that the page shows, counted from the end. */
const OUTPUT_BYTES_MAX = 64 * 1024;

class Tail {
  readonly #reader = new TranscriptReader((_stream, data) => {
    this.bytes = Buffer.concat([this.bytes, data]).subarray(-OUTPUT_BYTES_MAX);
  });
  bytes = Buffer.alloc(0);
  offset = 0;

  push(offset: number, piece: Buffer): void {
    // Another browser may have read the same piece meanwhile.
    if (offset !== this.offset) return;
    this.offset += piece.length;
    this.#reader.push(piece);
  }
}

/** The output read so far of the last few tasks, by task ID, so that a refresh fetches only new output. */
const tails = new Map<string, { readonly attempt: number; readonly tail: Tail }>();
const TAILS_MAX = 8;

export async function readOutput(
  api: ApiCaller,
  id: string,
): Promise<{ readonly task: TaskView; readonly text: string; readonly isCut: boolean }> {
  for (;;) {
    const known = tails.get(id);
    const offset = known?.tail.offset ?? 0;
    const { task, output } = await api.call('task-read', { task: id, offset, waitMs: 0 });
    if (tails.size >= TAILS_MAX) tails.clear();
    if (known !== undefined && known.attempt !== task.attempt) {
      tails.delete(id);
      continue;
    }
    const tail = known?.tail ?? new Tail();
    tails.set(id, { attempt: task.attempt, tail });
    tail.push(offset, Buffer.from(output, 'base64'));
    if (output === '' || tail.offset >= task.outputBytes)
      return {
        task,
        text: stripVTControlCharacters(tail.bytes.toString()),
        isCut: tail.bytes.length === OUTPUT_BYTES_MAX,
      };
  }
}
