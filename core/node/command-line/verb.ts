/**
 * A command line as data: verbs, their arguments, options, examples and exit codes. One table feeds the parser, the help
 * text and shell completion, so that they cannot disagree.
 */
import type { ExitCode } from '#core/errors/exit-codes.ts';
import type { Invocation, OptionName } from '#core/node/command-line/invocation.ts';
import type { Output } from '#core/node/command-line/output.ts';
import type { Parsed } from '#core/terminal/parsed.ts';

/** What a verb may be given on the command line after its name. */
export interface ArgumentSpec {
  /** `<name>` for required, `[name]` for optional, `[name...]` for several. */
  readonly form: string;
  readonly text: string;
  readonly choices?: readonly string[];
  /** The arguments of another program. Options among them must follow `--`. */
  readonly isForeign?: boolean;
  /** Values for shell completion, for example node names; must return quickly and never throw. */
  readonly complete?: () => Promise<readonly string[]>;
}

export interface OptionSpec {
  /** As shown in help: `-p, --port <number>`, `--dry-run`, `--no-start`. */
  readonly flags: string;
  readonly text: string;
  /** May be given several times; the values are kept in order. */
  readonly repeatable?: boolean;
  readonly choices?: readonly string[];
  /** Read the text into a value; its problem becomes a usage error. */
  readonly parse?: (text: string) => Parsed<unknown>;
  readonly default?: string | number | boolean;
  /** How help shows the default where the value itself says little. */
  readonly defaultText?: string;
  readonly env?: string;
  readonly hidden?: boolean;
  readonly topic?: string;
  /** Camel-case names of options that may not be given together with this one. */
  readonly conflicts?: readonly OptionName[];
  /** Values for shell completion, as of an argument. */
  readonly complete?: () => Promise<readonly string[]>;
}

/** A verb, a group of verbs, or the whole program. */
export interface VerbSpec {
  readonly name: string;
  readonly summary: string;
  /** Further paragraphs for `--help`. */
  readonly description?: string;
  readonly arguments?: readonly ArgumentSpec[];
  readonly options?: readonly OptionSpec[];
  /** Command line and what it does. */
  readonly examples?: readonly (readonly [command: string, effect: string])[];
  /** Exit codes worth knowing besides 0 and 64. */
  readonly exits?: readonly (readonly [code: ExitCode, meaning: string])[];
  readonly hidden?: boolean;
  /** The heading under which help lists it. */
  readonly topic?: string;
  /** A signal is this command's normal end, as for a service, so its own exit code is used instead of 130. */
  readonly endsOnSignal?: boolean;
  /** How long it may clean up after Ctrl-C before the program ends anyway. The default is the program's, or 2 s. */
  readonly cleanUpMsMax?: number;
  readonly verbs?: readonly VerbSpec[];
  /** Absent for a group of commands. Import heavy modules inside it. Returns an {@link ExitCode}, or the exit code of a program that it ran. */
  readonly run?: (invocation: Invocation, context: VerbContext) => Promise<number | undefined> | number | undefined;
}

/** What the program gives a running verb. */
export interface VerbContext {
  readonly output: Output;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Aborted by Ctrl-C, SIGTERM and a closed stdout: stop, clean up, return. */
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
  /** The `topic` of its commands. */
  readonly heading: string;
}

/** `--dry-run`, the same words everywhere. */
export const dryRunOption: OptionSpec = { flags: '--dry-run', text: 'show what would be done, without doing it' };

/** Verbs or options of one topic: `--help` shows them together, under this heading. */
export function under<Item extends VerbSpec | OptionSpec>(topic: string, items: readonly Item[]): readonly Item[] {
  return items.map((item) => ({ ...item, topic }));
}
