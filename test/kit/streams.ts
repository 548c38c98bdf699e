/** Stand-ins for `platform.streams` and the streaming task API. */
import { fileChanged } from '#agent/features/work/files/public-file.ts';
import type { Transfers } from '#agent/features/work/files/transfers.ts';
import { mergeOutputs } from '#agent/features/work/tasks/attach.ts';
import { isOver } from '#agent/features/work/tasks/public/task.ts';
import type { TaskReading } from '#agent/features/work/tasks/tasks.ts';
import type { StreamClient } from '#agent/platform/calls/streams.ts';

type FileRange = Parameters<Transfers['download']>[1];
type Piece = Parameters<Transfers['bring']>[1];

/** For a test whose subject opens no stream. */
export const NO_STREAMS: StreamClient = {
  open: () => {
    throw new Error('the test expects no stream');
  },
};

/** Carries the streams of file transfers over the calls of `transfers`, for a test that has no mesh. */
export function fileStreamsOver(transfers: () => Transfers): StreamClient {
  async function* download(node: string, { path, offset: start, version }: FileRange): AsyncGenerator<Uint8Array> {
    for (let offset = start; ;) {
      const piece = await transfers().read(node, { path, offset });
      if (piece.version !== version) throw fileChanged(path);
      if (piece.data.length === 0) return;
      offset += piece.data.length;
      yield piece.data;
    }
  }
  async function* upload(node: string, file: Piece, chunks: AsyncIterable<Uint8Array>): AsyncGenerator<number> {
    let { offset } = file;
    for await (const chunk of chunks)
      for (const start = offset; offset < start + chunk.length;)
        offset = await transfers().bring(node, { ...file, offset, data: chunk.subarray(offset - start) });
    yield offset;
  }
  const open = (node: string, method: string, input: never, options: { upload: AsyncIterable<Uint8Array> }): unknown =>
    method === 'files.upload' ? upload(node, input, options.upload) : download(node, input);
  return { open } as StreamClient;
}

/** A `tasks.output` handler that calls `read` until the task is over. */
export function outputFrom(read: (request: { task: string; offset: number }) => TaskReading | Promise<TaskReading>) {
  return async function* ({ task }: { readonly task: string }): AsyncGenerator<TaskReading> {
    for (let offset = 0, attempt = 1; ;) {
      const item = await read({ task, offset });
      yield item;
      offset = item.task.attempt === attempt ? offset + Buffer.byteLength(item.output, 'base64') : 0;
      attempt = item.task.attempt;
      if (isOver(item.task) && offset >= item.task.outputBytes) return;
    }
  };
}

/** The same for `tasks.outputs`. */
export function outputsFrom(read: Parameters<typeof outputFrom>[0]) {
  return ({ tasks }: { readonly tasks: readonly string[] }) =>
    mergeOutputs(tasks, (task) => outputFrom(read)({ task }));
}
