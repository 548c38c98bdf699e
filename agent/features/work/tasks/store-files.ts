/** `--from-store` and `--to-store`. The node that runs the task reads and writes the object store itself, so no client has to stay attached. */
import { posix } from 'node:path';
import { PassThrough, Readable, type Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { objectName } from '#agent/features/storage/objects/contract.ts';
import type { ObjectInfo } from '#agent/features/storage/objects/public/object-info.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Execution } from '#agent/platform/sandbox/execution.ts';
import type { StoreAttachment } from './execution.ts';
import { type ResultFile, ResultFiles, type ResultSink } from './public/result-files.ts';
import type { TaskOrder } from './public/task.ts';

export type StoreOrder = Pick<TaskOrder, 'fromStore' | 'toStore' | 'outputs' | 'files'>;
export type LocatedInputs = Pick<TaskOrder, 'fromStore'> & { readonly holders: readonly string[] };

const fileNameOf = (name: string): string => name.slice(name.lastIndexOf('/') + 1);

/** Pins each input to its current version, and names the nodes that hold the most of them. */
export async function locateInputs(api: ApiCaller, order: StoreOrder): Promise<LocatedInputs> {
  const { fromStore = [], toStore, outputs, files = [] } = order;
  if (toStore !== undefined && outputs === undefined)
    throw new Fault(ERROR_CODE.invalidTask, '--to-store needs --output, which names the files to store');
  const names = [...files.map(({ name }) => name), ...fromStore.map(({ name }) => fileNameOf(name))];
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  if (twice !== undefined)
    throw new Fault(ERROR_CODE.invalidTask, `two inputs are called ${twice}, and both would be in the same folder`);
  const locations = await Promise.all(fromStore.map((input) => api.call('objects.where', input)));
  const bytes = new Map<string, number>();
  for (const holder of locations.flatMap(({ holders }) => holders))
    bytes.set(holder.aid, (bytes.get(holder.aid) ?? 0) + holder.bytes);
  const most = Math.max(...bytes.values());
  return {
    fromStore: locations.map(({ object: { name, version } }) => ({ name, version })),
    holders: [...bytes].flatMap(([aid, held]) => (held >= 0.9 * most ? [aid] : [])),
  };
}

/**
 * Prepares a task that reads from or writes to the object store. Throws, before anything has run, if an input is
 * missing or this node cannot use the store.
 */
export async function attachStore(api: ApiCaller, order: TaskOrder): Promise<StoreAttachment> {
  if (order.toStore !== undefined) await api.call('objects.list', { prefix: order.toStore, limit: 1 });
  const inputs = await Promise.all(
    (order.fromStore ?? []).map(
      async (input) =>
        (await api.call('objects.stat', input)) ??
        Promise.reject(new Fault(ERROR_CODE.invalidTask, `the store has no "${input.name}"`)),
    ),
  );
  const files = inputs.map(({ name, size, metadata }) => ({
    name: fileNameOf(name),
    bytes: size,
    isExecutable: (Number.parseInt(metadata['mode'] ?? '0', 8) & 0o111) !== 0,
  }));
  return {
    order: { ...order, input: true, files: [...files, ...(order.files ?? [])] },
    connect: (child) => connect(api, order, inputs, child),
  };
}

function connect(api: ApiCaller, order: TaskOrder, inputs: readonly ObjectInfo[], child: Execution): Execution {
  const stdin = order.input ? new PassThrough() : null;
  const stderr = new PassThrough();
  const say = (text: string): void => {
    if (stderr.writable) stderr.write(`robonet: ${text}\n`);
  };
  let hasFailed = false;
  const fail = (what: string) => (error: unknown) => {
    hasFailed = true;
    say(`${what}: ${messageOf(error)}`);
  };
  if (child.stdin !== null)
    feed(api, inputs, stdin, child.stdin, fail('an input cannot be read from the store')).catch(fail('standard input'));
  const sink =
    order.toStore === undefined ? undefined : new StoreSink(api, order.toStore, say, fail('a result cannot be stored'));
  const stdout =
    sink === undefined ? child.stdout : Readable.from(sink.extract(order, child.stdout), { objectMode: false });
  child.stderr.pipe(stderr, { end: false });
  const ended = Promise.all([child.exited, finished(stdout), finished(child.stderr)]).finally(() => {
    // Releases a client that is waiting to write more input.
    stdin?.unpipe().resume();
    stderr.end();
  });
  const exited = ended.then(async ([code]) => {
    await finished(stderr);
    return hasFailed && code === 0 ? EXIT.failed : code;
  });
  return { stdin, stdout, stderr, exited, stop: () => child.stop() };
}

/**
 * Writes the stored inputs and then `rest` to a task's standard input. If an input is cut short, the sandbox does not
 * start the command.
 */
async function feed(
  api: ApiCaller,
  inputs: readonly ObjectInfo[],
  rest: Readable | null,
  target: Writable,
  fail: (error: unknown) => void,
): Promise<void> {
  try {
    for (const { name, version } of inputs)
      for await (const piece of api.stream('objects.get', { name, version })) {
        if (!target.writable) return;
        await new Promise((resolve) => target.write(piece, resolve));
      }
  } catch (error) {
    fail(error);
    target.end();
    return;
  }
  if (rest === null) target.end();
  else rest.pipe(target);
}

class StoreSink implements ResultSink {
  readonly #api: ApiCaller;
  readonly #folder: string;
  readonly #say: (text: string) => void;
  readonly #fail: (error: unknown) => void;
  /** The writes and uploads that must finish before more of the task's output is read. */
  #pending: Promise<unknown>[] = [];

  constructor(api: ApiCaller, folder: string, say: (text: string) => void, fail: (error: unknown) => void) {
    this.#api = api;
    this.#folder = folder;
    this.#say = say;
    this.#fail = fail;
  }

  /** Stores the result files, and yields the ordinary output. */
  async *extract({ id, outputs = [] }: TaskOrder, source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const files = new ResultFiles(id, outputs, this);
    let isBroken = false;
    for await (const piece of source) {
      try {
        if (!isBroken) yield files.push(piece);
      } catch (error) {
        isBroken = true;
        this.#fail(error);
      }
      await Promise.all(this.#pending.splice(0));
    }
    yield files.end().rest;
  }

  open(path: string, mode: number): ResultFile {
    const name = validate(objectName, this.#folder + posix.normalize(path));
    const body = new PassThrough().on('error', () => undefined); // the upload reports it
    const stored = this.#api.call('objects.put', { name, metadata: { mode: mode.toString(8) } }, { body }).then(
      ({ copies }) => this.#say(`stored ${name}, ${copies} ${copies === 1 ? 'copy' : 'copies'}`),
      (error: unknown) => {
        this.#fail(error);
        body.destroy();
      },
    );
    let resume = (): void => undefined;
    body.on('drain', () => resume()).on('close', () => resume());
    return {
      write: (bytes) => {
        if (!body.destroyed && !body.write(bytes))
          this.#pending.push(
            new Promise<void>((resolve) => {
              resume = resolve;
            }),
          );
      },
      finish: () => {
        body.end();
        this.#pending.push(stored);
        return name;
      },
      abort: () => void body.destroy(new Error(`${name} is incomplete`)),
    };
  }
}
