/** Converts commander's errors to faults, with a suggestion and a pointer to the help. */
import { type Command, CommanderError } from 'commander';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { knownWords, ParseStop } from '#core/node/command-line/build.ts';
import { everydayWords } from '#core/node/command-line/help-topics.ts';
import type { ProgramSpec, VerbSpec } from '#core/node/command-line/verb.ts';
import { nearest } from '#core/terminal/suggest.ts';

/** The fault for a parse that failed; `undefined` when commander only stopped to show help or the version. */
export function usageFault(error: unknown, spec: ProgramSpec, argv: readonly string[]): Fault | undefined {
  if (!(error instanceof ParseStop)) {
    if (error instanceof Error) throw error;
    throw new Error(String(error));
  }
  const { command } = error;
  const stop = unknownBeforeHelp(error, spec) ?? error.stop;
  if (stop.exitCode === 0 || stop.code === 'commander.help') return undefined;
  const [sentence = stop.message, own] = stop.message.replace(/^error: (command-argument value )?/, '').split('\n');
  // Completion has a parser of its own, below the program's name.
  const path = argv[0] === 'completion' ? `${pathOf(command)} completion` : pathOf(command);
  const unknown = command.parent === null && stop.code === 'commander.unknownCommand' ? command.args[0] : undefined;
  const topic = spec.topics?.find(({ name }) => name === unknown);
  const suggestion =
    (topic && `help ${topic.name}`) ??
    everydayWith(spec, unknown) ??
    suggestionFor(stop.code, sentence, command, argv) ??
    /\(Did you mean (?:one of )?([^?]+)\?\)/.exec(own ?? '')?.[1];
  const isForOthers = stop.code === 'commander.unknownOption' && takesForeign(verbAt(spec, command));
  const reading = `${isForOthers ? 'put -- in front of the command, or ' : ''}run \`${path} --help\``;
  const known =
    stop.code === 'commander.unknownCommand'
      ? `; commands are: ${knownWords(command)
          .verbs.filter((verb) => verb !== 'help')
          .join(', ')}`
      : '';
  return new Fault(
    ERROR_CODE.invalidCommandLine,
    `${sentence}${suggestion === undefined ? '' : ` (did you mean ${suggestion}?)`}`,
    {
      next:
        suggestion === undefined
          ? `${reading.replace(/^./, (letter) => letter.toUpperCase())} for usage${known}.`
          : `Try ${suggestion}, or ${reading}.`,
      cause: spec.name,
    },
  );
}

/**
 * Returns an "unknown command" error for `nosuchcommand --help`, where commander would show the parent's help instead.
 */
function unknownBeforeHelp({ stop, command }: ParseStop, spec: ProgramSpec): CommanderError | undefined {
  const [word = '-'] = command.args;
  if (stop.code !== 'commander.helpDisplayed' || word.startsWith('-')) return undefined;
  const verb = verbAt(spec, command);
  const isGroup = verb?.verbs !== undefined && (verb.arguments ?? []).length === 0;
  return isGroup ? new CommanderError(1, 'commander.unknownCommand', `unknown command '${word}'`) : undefined;
}

function suggestionFor(code: string, sentence: string, command: Command, argv: readonly string[]): string | undefined {
  const [, wrong = '', choices] = /'([^']+)' is invalid.* Allowed choices are (.+)\.$/.exec(sentence) ?? [];
  if (choices !== undefined) return nearest(wrong, choices.split(', '));
  const word = /'([^']+)'/.exec(sentence)?.[1];
  if (word === undefined) return undefined;
  const { verbs, flags } = knownWords(command);
  if (code === 'commander.unknownCommand') return verbInside(command, word) ?? nearest(word, verbs);
  if (code === 'commander.unknownOption') {
    const [flag = word] = word.split('=');
    return nearest(flag, flags);
  }
  if (code !== 'commander.excessArguments') return undefined;
  // A misspelt command is reported as an excess argument if the program takes hosts, and so is a misspelt subcommand (`invite lst`).
  const [excess] = /got \d+: ([^,]+)/.exec(sentence)?.[1]?.replace(/\.$/, '').split(' ') ?? [];
  return [excess, argv[0]]
    .flatMap((given) => (given === undefined ? [] : [nearest(given, verbs)]))
    .find((verb) => verb !== undefined);
}

/** Suggests `app rollback` for `rollback`: the everyday commands with such a subcommand, however many others have one too. */
function everydayWith(spec: ProgramSpec, word: string | undefined): string | undefined {
  const groups = [...new Set(everydayWords(spec).map(([name]) => name))];
  const matches = groups.flatMap((group) => {
    const subcommands = spec.verbs?.find(({ name }) => name === group)?.verbs ?? [];
    const hasWord = subcommands.some(({ name, hidden }) => name === word && hidden !== true);
    return hasWord ? `${String(group)} ${String(word)}` : [];
  });
  return matches.length === 0 ? undefined : matches.join(' or ');
}

/** Suggests `node drain` for `drain`, if at most two commands have such a subcommand. */
function verbInside({ commands }: Command, word: string): string | undefined {
  const groups = commands.filter((group) => knownWords(group).verbs.includes(word));
  return groups.length === 0 || groups.length > 2
    ? undefined
    : groups.map((group) => `${group.name()} ${word}`).join(' or ');
}

function takesForeign(verb: VerbSpec | undefined): boolean {
  return verb?.arguments?.some(({ isForeign }) => isForeign === true) === true;
}

function verbAt(spec: VerbSpec, command: Command): VerbSpec | undefined {
  return command.parent === null
    ? spec
    : verbAt(spec, command.parent)?.verbs?.find(({ name }) => name === command.name());
}

function pathOf(command: Command): string {
  return command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;
}
