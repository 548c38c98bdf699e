/**
 * One parsed command line, with typed access to its arguments and options. Reading an option that the command does not
 * declare is a bug.
 */
import { assert } from '#core/errors/assert.ts';

/**
 * The declared options, by the kind of their value. Each program adds its own in a generated `option-names.ts`, so a misspelt name is a type error.
 * After adding an option, run `node scripts/documents.ts`.
 */
export interface FlagOptions {}
export interface TextOptions {}
export interface ParsedOptions {}
export interface ListOptions {}

export type OptionName = keyof (FlagOptions & TextOptions & ParsedOptions & ListOptions);
export type OptionValues = Readonly<Partial<Record<OptionName, unknown>>>;

/**
 * A parsed command line. Options are named by the camel-case form of their long flag: `--dry-run` is `dryRun`, and
 * `--no-start` is `start` (true by default).
 */
export class Invocation {
  /** All positional arguments in order, a variadic one flattened. */
  readonly arguments: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly #options: ReadonlyMap<string, unknown>;

  constructor(positional: readonly unknown[], options: OptionValues, env: Invocation['env'] = {}) {
    this.env = env;
    this.arguments = positional.flat().filter((value) => typeof value === 'string');
    this.#options = new Map(Object.entries(options));
  }

  withEnv(env: Invocation['env']): Invocation {
    return new Invocation(this.arguments, Object.fromEntries(this.#options), env);
  }

  /**
   * Returns a copy with other positional arguments and added options, so that an alias can run the command that it
   * stands for.
   */
  with(positional: readonly (string | undefined)[], options: OptionValues = {}): Invocation {
    return new Invocation(positional, { ...Object.fromEntries(this.#options), ...options }, this.env);
  }

  /** The positional argument at `index`, where given. */
  argument(index: number): string | undefined {
    return this.arguments[index];
  }

  flag(name: keyof FlagOptions): boolean {
    return this.#options.get(name) === true;
  }

  text(name: keyof (TextOptions & ParsedOptions)): string | undefined {
    const value = this.#options.get(name);
    assert(value === undefined || typeof value === 'string', `option ${name} holds a text`);
    return value;
  }

  number(name: keyof ParsedOptions): number | undefined {
    const value = this.#options.get(name);
    assert(value === undefined || typeof value === 'number', `option ${name} holds a number`);
    return value;
  }

  /** Values of a repeatable or variadic option. */
  texts(name: keyof ListOptions): readonly string[] {
    const value = this.#options.get(name);
    if (value === undefined) return [];
    assert(Array.isArray(value), `option ${name} holds a list`);
    return value.map(String);
  }

  /** Returns the value that an option's `parse` function produced. The caller must check its type. */
  value(name: OptionName): unknown {
    return this.#options.get(name);
  }
}
