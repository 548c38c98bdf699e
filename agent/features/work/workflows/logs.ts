/**
 * Reads what the steps of a run printed. Task results hold the full log for a day; after that, only each step's stored
 * output remains.
 */
import { StringDecoder } from 'node:string_decoder';
import { ResultFiles } from '#agent/features/work/tasks/public/result-files.ts';
import { isOver } from '#agent/features/work/tasks/public/task.ts';
import { TranscriptReader } from '#agent/features/work/tasks/public/transcript.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { suggest } from './public/check.ts';
import type { LogView, RunView } from './contract.ts';
import { errors } from './public/errors.ts';
import { COMPENSATION, type StepRecord } from './public/records.ts';
import { toText } from './public/values.ts';

type Piece = Pick<LogView, 'stream' | 'text'>;

const RUNNING_WAIT_MS = 500;
const ENDED_WAIT_MS = 5_000;

export async function* readLogs(
  api: ApiCaller,
  { steps }: RunView,
  wanted: string | undefined,
  signal: AbortSignal,
): AsyncGenerator<LogView> {
  const chosen = steps.filter(({ name }) => wanted === undefined || name === wanted || name.startsWith(`${wanted}[`));
  const names = steps.map(({ name }) => name);
  if (chosen.length === 0)
    throw new Fault(errors.workflowNotFound, `there is no step '${wanted ?? ''}'${suggest(wanted ?? '', names)}`);
  const records = [
    ...chosen.map((step): readonly [string, StepRecord] => [step.name, step]),
    ...chosen.flatMap(({ name, compensation }) =>
      compensation === null ? [] : [[name + COMPENSATION, compensation] as const],
    ),
  ];
  for (const [step, { attempts, output }] of records)
    for (const [index, { node, task, endedAt, error, isStdoutStored }] of attempts.entries()) {
      const source = { step, attempt: index + 1, node };
      let isRead = false;
      try {
        if (task !== undefined)
          for await (const piece of readTask(api, task, endedAt === null ? RUNNING_WAIT_MS : ENDED_WAIT_MS, signal))
            if (piece.stream === 'stderr' || isStdoutStored !== true) yield { ...source, ...piece };
        isRead = task !== undefined;
      } catch (failure) {
        if (!isFault(failure)) throw failure;
        yield { ...source, stream: 'stderr', text: 'robonet: the full log has expired, or its node is unreachable\n' };
      }
      if (!isRead && index === attempts.length - 1 && toText(output) !== '')
        yield { ...source, stream: 'stdout', text: `${toText(output)}\n` };
      if (!isRead && error !== null) yield { ...source, stream: 'stderr', text: `${error}\n` };
    }
}

async function* readTask(api: ApiCaller, id: string, waitMs: number, signal: AbortSignal): AsyncGenerator<Piece> {
  // Uploaded files follow standard output, and are dropped here.
  const files = new ResultFiles(id, [], '');
  const decoders = { stdout: new StringDecoder(), stderr: new StringDecoder() };
  const pieces: Piece[] = [];
  const reader = new TranscriptReader((number, data) => {
    const stream = number === 1 ? 'stdout' : 'stderr';
    pieces.push({ stream, text: decoders[stream].write(number === 1 ? files.push(data) : data) });
  });
  const deadline = systemClock.mono() + waitMs;
  for (let offset = 0; ;) {
    const { task, output } = await api.call('task-read', { task: id, offset, waitMs }, { signal });
    const bytes = Buffer.from(output, 'base64');
    offset += bytes.length;
    reader.push(bytes);
    yield* pieces.splice(0).filter(({ text }) => text !== '');
    if (offset >= task.outputBytes && (isOver(task) || systemClock.mono() >= deadline)) return;
  }
}
