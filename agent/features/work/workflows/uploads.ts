/** Streams a command's files into the object store as they arrive. None is stored unless the command succeeds. */
import { posix } from 'node:path';
import { PassThrough } from 'node:stream';
import type { ResultFile, ResultSink } from '#agent/features/work/tasks/public/result-files.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { encodePath } from '#core/node/local-path.ts';

interface Upload {
  readonly body: PassThrough;
  readonly stored: Promise<{ readonly version: string }>;
}

export class Uploads implements ResultSink {
  readonly #api: ApiCaller;
  readonly #names: ReadonlyMap<string, string>;
  readonly #uploads = new Map<string, Upload>();

  /** `names` maps each file in the command's working directory to its name in the store. */
  constructor(api: ApiCaller, names: Readonly<Record<string, string>>) {
    this.#api = api;
    this.#names = new Map(Object.entries(names).map(([file, name]) => [encodePath(file), name]));
  }

  open(path: string): ResultFile {
    const file = posix.normalize(path);
    const name = this.#names.get(file);
    if (name === undefined)
      throw new Error(`${file.split('/')[0] ?? ''} is not a complete file; to store a folder, pack it with tar`);
    const body = new PassThrough().on('error', () => undefined); // `stored` reports it
    const stored = this.#api.call('objects.put', { name }, { body });
    stored.catch(() => body.destroy()); // `drained` and `commit` throw it
    this.#uploads.set(name, { body, stored });
    return { write: (bytes) => void body.write(bytes), finish: () => file, abort: () => this.abort() };
  }

  /** Resolves when the store can take more. */
  async drained(): Promise<void> {
    for (const { body, stored } of this.#uploads.values()) {
      if (body.destroyed) await stored;
      if (!body.writableNeedDrain) continue;
      await new Promise<void>((resolve) => {
        const resume = (): void => {
          body.off('drain', resume).off('close', resume);
          resolve();
        };
        body.on('drain', resume).on('close', resume);
      });
    }
  }

  /** Completes all uploads, and returns the version of each by its stored name. */
  async commit(): Promise<Record<string, string>> {
    const versions: Record<string, string> = {};
    for (const [name, { body, stored }] of this.#uploads) {
      body.end();
      versions[name] = (await stored).version;
    }
    return versions;
  }

  abort(): void {
    for (const { body } of this.#uploads.values())
      if (!body.writableEnded) body.destroy(new Error('the command failed'));
  }
}
