/**
 * Builds a commander tree from the command table, with global options, `--help` with examples and exit codes, and usage errors that are thrown instead of
 * printed.
 */
import { Argument, Command, type CommanderError, Help, InvalidArgumentError, Option } from 'commander';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { helpRows, overview } from '#core/node/command-line/help-topics.ts';
import { Invocation } from '#core/node/command-line/invocation.ts';
import type { OptionSpec, ProgramSpec, VerbSpec } from '#core/node/command-line/verb.ts';

/** The result of a successful parse. */
export interface Chosen {
  readonly verb: VerbSpec;
  readonly invocation: Invocation;
}

/** Thrown when the commander library stops parsing, either with an error or because it has shown the help. */
export class ParseStop extends Error {
  override readonly name = 'ParseStop';
  readonly stop: CommanderError;
  readonly command: Command;
  constructor(stop: CommanderError, command: Command) {
    super(stop.message);
    this.stop = stop;
    this.command = command;
  }
}

/** The options that every command of both programs accepts. */
export const globalOptions: readonly OptionSpec[] = [
  { flags: '--json', text: 'print JSON on stdout, including errors (streams: one document per line)' },
  { flags: '--no-color', text: 'disable colour (also: NO_COLOR=1)' },
  { flags: '-q, --quiet', text: 'print only data and errors', conflicts: ['verbose'] },
  { flags: '-v, --verbose', text: 'print details and stack traces on stderr' },
];

const exitMeanings: ReadonlyMap<ExitCode, string> = new Map<ExitCode, string>([
  [EXIT.ok, 'done'],
  [EXIT.failed, 'failed'],
  [EXIT.partlyFailed, 'some failed, the rest succeeded'],
  [EXIT.usage, 'invalid command line'],
  [EXIT.badInput, 'a file or value is invalid'],
  [EXIT.unavailable, 'something required is unavailable'],
  [EXIT.tryAgain, 'temporary failure: try again'],
  [EXIT.notPermitted, 'not permitted'],
  [EXIT.badConfiguration, 'the configuration is invalid'],
  [EXIT.interrupted, 'interrupted'],
]);

/** Builds a new commander tree. `choose` receives the parsed command, and `writeHelp` the help text. */
export function buildCommand(
  spec: ProgramSpec,
  choose: (chosen: Chosen) => void,
  writeHelp: (text: string) => void,
): Command {
  const root = new Command(spec.name);
  root.configureOutput({ writeOut: writeHelp, writeErr: () => undefined });
  // A program's default action has its own options, which its commands do not inherit.
  const everywhere = new Set(
    [...globalOptions, ...(spec.run === undefined ? (spec.options ?? []) : [])].map(({ flags }) => flags),
  );
  root.configureHelp({
    showGlobalOptions: true,
    sortSubcommands: false,
    helpWidth: 110,
    visibleGlobalOptions: (command) =>
      command === root ? [] : root.options.filter(({ flags }) => everywhere.has(flags)),
  });
  root.helpOption('-h, --help', 'show this help');
  fill(root, spec, choose);
  const { topics } = spec;
  if (topics === undefined) root.addHelpText('after', () => helpTail(spec));
  else root.helpInformation = () => overview(spec, topics);
  for (const option of globalOptions) addOption(root, option);
  root.helpCommand('help [command]', 'show help for a command');
  root.version(spec.version, '-V, --version', 'print the version');
  return root;
}

function fill(command: Command, spec: VerbSpec, choose: (chosen: Chosen) => void): void {
  command
    .description(spec.description === undefined ? spec.summary : `${spec.summary}\n\n${spec.description}`)
    .summary(spec.summary);
  command.exitOverride((error) => {
    throw new ParseStop(error, command);
  });
  for (const item of spec.arguments ?? []) {
    const argument = new Argument(item.form, item.text);
    if (item.choices !== undefined) argument.choices(item.choices);
    command.addArgument(argument);
  }
  for (const option of spec.options ?? []) addOption(command, option);
  for (const verb of spec.verbs ?? []) {
    if (verb.topic !== undefined) command.commandsGroup(`${verb.topic}:`);
    const subcommand = command
      .command(verb.name, { hidden: verb.hidden === true })
      .addHelpText('after', () => helpTail(verb));
    fill(subcommand, verb, choose);
  }
  if (spec.run !== undefined) {
    command.allowExcessArguments(false);
    command.action((...given: readonly unknown[]) => {
      choose({ verb: spec, invocation: new Invocation(given.slice(0, -2), command.optsWithGlobals()) });
    });
  }
}

function addOption(command: Command, spec: OptionSpec): void {
  const option = new Option(spec.flags, spec.text);
  if (spec.choices !== undefined) option.choices(spec.choices);
  if (spec.default !== undefined) option.default(spec.default, spec.defaultText);
  if (spec.env !== undefined) option.env(spec.env);
  if (spec.hidden === true) option.hideHelp();
  if (spec.topic !== undefined) option.helpGroup(`${spec.topic}:`);
  if (spec.conflicts !== undefined) option.conflicts([...spec.conflicts]);
  const { parse } = spec;
  if (spec.repeatable === true) {
    option.argParser((text: string, previous: readonly unknown[] | undefined) => [
      ...(previous ?? []),
      parse === undefined ? text : read(parse, text),
    ]);
  } else if (parse !== undefined) option.argParser((text: string) => read(parse, text));
  command.addOption(option);
}

function read(parse: NonNullable<OptionSpec['parse']>, text: string): unknown {
  const outcome = parse(text);
  if (outcome.kind === 'problem') throw new InvalidArgumentError(outcome.problem);
  return outcome.value;
}

function helpTail(spec: VerbSpec): string {
  const examples = spec.examples ?? [];
  const exits = new Map<ExitCode, string>([
    [EXIT.ok, 'done'],
    ...(spec.exits ?? []),
    [EXIT.usage, 'invalid command line'],
  ]);
  const lines: string[] = [];
  if (examples.length > 0) lines.push('', 'Examples:', ...helpRows(examples));
  if (spec.run !== undefined || spec.verbs === undefined) {
    lines.push(
      '',
      'Exit codes:',
      ...[...exits]
        .sort(([a], [b]) => a - b)
        .map(([code, meaning]) => `  ${String(code).padStart(3)}  ${meaning || (exitMeanings.get(code) ?? '')}`),
    );
  } else
    lines.push(
      '',
      'Exit codes:',
      ...[...exitMeanings].map(([code, meaning]) => `  ${String(code).padStart(3)}  ${meaning}`),
    );
  return lines.join('\n');
}

/** Returns the names of the subcommands and long flags that this command accepts, without the hidden ones. */
export function knownWords(command: Command): { readonly verbs: readonly string[]; readonly flags: readonly string[] } {
  const help = new Help();
  help.showGlobalOptions = true;
  const flags = [...help.visibleOptions(command), ...help.visibleGlobalOptions(command)].flatMap((option) =>
    typeof option.long === 'string' ? [option.long] : [],
  );
  return { verbs: help.visibleCommands(command).map((verb) => verb.name()), flags };
}
