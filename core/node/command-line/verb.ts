/**
 * A command line as data: commands, their arguments, options, examples and exit codes. One table feeds the parser, the
 * help text and shell completion, so that they cannot disagree.
 */
import type { ExitCode } from '#core/errors/exit-codes.ts';
import type { Invocation, OptionName } from '#core/node/command-line/invocation.ts';
import type { Output } from '#core/node/command-line/output.ts';
import type { Parsed } from '#core/terminal/parsed.ts';

/** A positional argument of a command. */
export interface ArgumentSpec {
  /** The argument's syntax: `<name>` if required, `[name]` if optional, `[name...]` for several values. */
  readonly form: string;
  readonly text: string;
  readonly choices?: readonly string[];
  /** Whether the argument is the command line of another program. The options after its first word belong to it. */
  readonly isForeign?: boolean;
  /** Whether the first word of that command line may instead be a name, such as that of a container. */
  readonly mayBeginWithName?: boolean;
  /** Returns values for shell completion, such as node names. It must return quickly and never throw. */
  readonly complete?: () => Promise<readonly string[]>;
}

export interface OptionSpec {
  /** The option's flags as the help shows them: `-p, --port <number>`, `--dry-run`, `--no-start`. */
  readonly flags: string;
  readonly text: string;
  /** Whether the option may be given several times. Its values are kept in order. */
  readonly repeatable?: boolean;
  readonly choices?: readonly string[];
  /** Parses the option's text into a value. A parse failure becomes a usage error. */
  readonly parse?: (text: string) => Parsed<unknown>;
  readonly default?: string | number | boolean;
  /** The text that the help shows for the default, if the value itself would be unclear. */
  readonly defaultText?: string;
  readonly env?: string;
  readonly hidden?: boolean;
  readonly topic?: string;
  /** Camel-case names of options that may not be given together with this one. */
  readonly conflicts?: readonly OptionName[];
  /** Returns values for shell completion. It must return quickly and never throw. */
  readonly complete?: () => Promise<readonly string[]>;
}

/** The definition of a command, a group of commands, or the whole program. */
export interface VerbSpec {
  readonly name: string;
  readonly summary: string;
  /** Further paragraphs for `--help`. */
  readonly description?: string;
  readonly arguments?: readonly ArgumentSpec[];
  readonly options?: readonly OptionSpec[];
  /** Examples for `--help`, each a command line and what it does. */
  readonly examples?: readonly (readonly [command: string, effect: string])[];
  /** The exit codes that `--help` lists besides 0 and 64. */
  readonly exits?: readonly (readonly [code: ExitCode, meaning: string])[];
  readonly hidden?: boolean;
  /** The heading under which the help lists this command. */
  readonly topic?: string;
  /**
   * Whether a signal is this command's normal end, as for a service. If so, its own exit code is used instead of 130.
   */
  readonly endsOnSignal?: boolean;
  /**
   * How long the command may clean up after Ctrl-C before the program exits anyway. Defaults to the program's value, or
   * 2 s.
   */
  readonly cleanUpMsMax?: number | ((invocation: Invocation) => number | undefined);
  readonly verbs?: readonly VerbSpec[];
  /**
   * Runs the command; absent for a group of commands. Import heavy modules inside this function. Returns an {@link
   * ExitCode}, or the exit code of a program that the command ran.
   */
  readonly run?: (invocation: Invocation, context: VerbContext) => Promise<number | undefined> | number | undefined;
}

/** The output, environment and abort signal of a running command. */
export interface VerbContext {
  readonly output: Output;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Aborted by Ctrl-C, SIGTERM or a closed stdout. The command must then stop, clean up and return. */
  readonly signal: AbortSignal;
}

export interface ProgramSpec extends VerbSpec {
  readonly version: string;
  /** The command lines that the overview shows, with their effects, under a one-word heading for each job. */
  readonly everyday?: Readonly<Record<string, NonNullable<VerbSpec['examples']>>>;
  /** If set, `--help` is a one-screen overview, and `help TOPIC` lists the commands. */
  readonly topics?: readonly HelpTopic[] | undefined;
}

export interface HelpTopic {
  /** The word after `help`. It must not be the name of a command. */
  readonly name: string;
  /** The heading of the topic. A command belongs to the topic if its `topic` field equals this text. */
  readonly heading: string;
}

/** The `--dry-run` option, shared so that every command describes it in the same words. */
export const dryRunOption: OptionSpec = { flags: '--dry-run', text: 'show what would be done, without doing it' };

/** Assigns a topic to commands or options, so that `--help` shows them together under that heading. */
export function under<Item extends VerbSpec | OptionSpec>(topic: string, items: readonly Item[]): readonly Item[] {
  return items.map((item) => ({ ...item, topic }));
}
