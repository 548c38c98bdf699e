/** The file of `map --resume`: a header line that names the command, then one JSON line for each item that succeeded. */
import { isDeepStrictEqual } from 'node:util';
import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import * as z from 'zod';
import { jsonOf } from '#core/bytes/json.ts';
import { Fault } from '#core/errors/fault.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import type { Deployment, JobView } from './contract.ts';
import { errors } from './errors.ts';
import { jsonLines } from './lines.ts';

const header = z.object({ type: z.literal('robonet-map'), command: z.array(z.string()) });
const finished = z.object({
  input: z.string(),
  output: z.unknown(),
  worker: z.string().optional(),
  files: z.string().optional(),
  setup: z.string().optional(),
});

export class ResumeFile {
  /** How many of the saved results were made with a different `--file` or `--env`. */
  readonly outdated: number = 0;
  readonly #path: string;
  /** A digest of `--file` and `--env`. */
  readonly #setup: string;
  /** The saved results, keyed by item rather than by position, so the input may come in another order. */
  readonly #saved = new Map<string, JobView[]>();
  /**
   * Text to write before the next records: the header of a new file, or the line break that the file's last line lacks.
   */
  #preamble: string;

  /**
   * Reads the resume file, if it exists, and throws if it belongs to another command. `command` includes the options
   * that name files.
   */
  constructor(path: string, command: readonly string[], { env, files: scripts }: Deployment) {
    this.#path = path;
    const parts = [...Object.entries(env), ...scripts.map(({ name, base64 }) => [name, base64])].map((part) =>
      JSON.stringify(part),
    );
    this.#setup = createHash('sha256').update(parts.toSorted().join()).digest('hex').slice(0, 8);
    const text = this.#guard(() => (existsSync(path) ? readFileSync(path, 'utf8') : ''));
    this.#preamble =
      text === '' ? `${JSON.stringify({ type: 'robonet-map', command })}\n` : text.endsWith('\n') ? '' : '\n';
    if (text === '') return;
    const [first = '', ...lines] = text.split('\n');
    const earlier = header.safeParse(jsonOf(first.trim())).data?.command;
    if (!isDeepStrictEqual(earlier, command))
      throw new Fault(
        errors.poolRequestRefused,
        earlier === undefined
          ? `${path} was not written by \`robonet map --resume\``
          : `${path} belongs to another command: ${earlier.join(' ')}`,
        {
          next: 'Name a new file.',
        },
      );
    // A line that a crash cut short is skipped, and its item runs again.
    for (const { input, files = '', setup = this.#setup, ...result } of lines.flatMap(
      (line) => finished.safeParse(jsonOf(line)).data ?? [],
    )) {
      const key = `${files}\0${input}`;
      this.#saved.set(key, [...(this.#saved.get(key) ?? []), { id: '', state: 'succeeded', ...result }]);
      if (setup !== this.#setup) this.outdated += 1;
    }
  }

  /**
   * Removes and returns a saved result for an item, if there is one; an item that occurs twice needs two results.
   * `files` describes the item's files, and a result that was saved for other files does not match.
   */
  take(item: string, files = ''): JobView | undefined {
    return this.#saved.get(`${files}\0${item}`)?.shift();
  }

  append(results: readonly z.infer<typeof finished>[]): void {
    const lines = jsonLines(results.map((result) => ({ ...result, setup: this.#setup })));
    const effect =
      results.length === 0
        ? undefined
        : 'The command stopped. Items that are not recorded in the file run again when you repeat it.';
    this.#guard(() => appendFileSync(this.#path, Buffer.concat([Buffer.from(this.#preamble), lines])), effect);
    this.#preamble = '';
  }

  #guard<Value>(action: () => Value, effect?: string): Value {
    try {
      return action();
    } catch (error) {
      throw new Fault(errors.poolRequestRefused, `${this.#path} cannot be used: ${fileTrouble(error)}`, {
        cause: error,
        ...(effect !== undefined && { effect }),
        next: 'Check the path, its permissions and the free space.',
      });
    }
  }
}
