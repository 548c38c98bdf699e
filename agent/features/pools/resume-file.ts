/** The file of `map --resume`: a header line that names the command, then one JSON line for each item that succeeded. */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import * as z from 'zod';
import { Fault } from '#core/errors/fault.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import type { JobView } from './contract.ts';
import { errors } from './errors.ts';
import { jsonLines, parseJson } from './lines.ts';

const header = z.object({ type: z.literal('robonet-map'), command: z.array(z.string()) });
const finished = z.object({ input: z.string(), output: z.unknown(), worker: z.string().optional(), files: z.string().optional() });

export class ResumeFile {
  readonly #path: string;
  /** By item, so the input may come in another order. */
  readonly #saved = new Map<string, JobView[]>();
  /** Written before the next records. */
  #preamble: string;

  /** `command` includes the options that name files. */
  constructor(path: string, command: readonly string[]) {
    this.#path = path;
    const text = this.#guard(() => (existsSync(path) ? readFileSync(path, 'utf8') : ''));
    this.#preamble = text === '' ? `${JSON.stringify({ type: 'robonet-map', command })}\n` : text.endsWith('\n') ? '' : '\n';
    if (text === '') return;
    const [first = '', ...lines] = text.split('\n');
    const earlier = header.safeParse(parseJson(first.trim())).data?.command;
    if (JSON.stringify(earlier) !== JSON.stringify(command))
      throw new Fault(
        errors['RN-POOL-002'],
        earlier === undefined ? `${path} was not written by \`robonet map --resume\`` : `${path} belongs to another command: ${earlier.join(' ')}`,
        {
          next: 'Name a new file.',
        },
      );
    // A line that a crash cut short is skipped, and its item runs again.
    for (const { input, files = '', ...result } of lines.flatMap((line) => finished.safeParse(parseJson(line)).data ?? []))
      this.#saved.set(`${files}\0${input}`, [...(this.#saved.get(`${files}\0${input}`) ?? []), { id: '', state: 'succeeded', ...result }]);
  }

  /** An item that occurs twice needs two results. `files` describes the files that go with it; a result for other files does not count. */
  take(item: string, files = ''): JobView | undefined {
    return this.#saved.get(`${files}\0${item}`)?.shift();
  }

  append(results: readonly z.infer<typeof finished>[]): void {
    this.#guard(() => appendFileSync(this.#path, Buffer.concat([Buffer.from(this.#preamble), jsonLines(results)])));
    this.#preamble = '';
  }

  #guard<Value>(action: () => Value): Value {
    try {
      return action();
    } catch (error) {
      throw new Fault(errors['RN-POOL-002'], `${this.#path} cannot be used: ${fileTrouble(error)}`, {
        cause: error,
        next: 'Check the path and its permissions.',
      });
    }
  }
}
