/**
 * Shell completion. `completion SHELL` prints a script, which calls the hidden command `complete -- words…` for
 * candidates. Both use the parser's command table. Values such as node names are fetched only when their position on
 * the line is being completed.
 */
import tab from '@bomb.sh/tab/commander';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { bashCompletion } from '#core/node/command-line/bash-completion.ts';
import { buildCommand } from '#core/node/command-line/build.ts';
import type { ProgramIo } from '#core/node/command-line/program-io.ts';
import { usageFault } from '#core/node/command-line/usage.ts';
import type { ArgumentSpec, ProgramSpec, VerbSpec } from '#core/node/command-line/verb.ts';

/** Shells a script can be printed for. */
export const completionShells = ['bash', 'zsh', 'fish', 'powershell'] as const;

/**
 * Returns the `completion` command's entry for the help. {@link runCompletion} runs the command, before ordinary
 * parsing.
 */
export function completionVerb(program: string): VerbSpec {
  return {
    name: 'completion',
    summary: 'print a shell completion script',
    arguments: [{ form: '<shell>', text: 'which shell', choices: completionShells }],
    examples: [
      [`source <(${program} completion bash)`, 'enable completion in this shell'],
      [
        `${program} completion fish > ~/.config/fish/completions/${program}.fish`,
        'enable completion in every new fish shell',
      ],
    ],
    run: () => EXIT.ok,
  };
}

/** Runs the command `completion …` or `complete …`. */
export async function runCompletion(spec: ProgramSpec, io: ProgramIo): Promise<ExitCode> {
  if (io.argv.length === 2 && io.argv[1] === 'bash' && io.argv[0] === 'completion') {
    io.stdout.write(bashCompletion(spec.name));
    return EXIT.ok;
  }
  const withoutOwn: ProgramSpec = {
    ...spec,
    verbs: (spec.verbs ?? []).filter((verb) => verb.name !== 'completion').map(oneLine),
  };
  let help = '';
  const command = buildCommand(
    withoutOwn,
    () => undefined,
    (text) => {
      help += text;
    },
  );
  const root = tab(command, { completionCommandName: 'completion' });
  if (io.argv[0] === 'complete') {
    const [path, verb] = verbTyped(withoutOwn, io.argv.slice(2));
    const known = path === '' ? undefined : root.commands.get(path);
    // If the previous word is an option with its own completions, only that option's value is completed.
    const option = verb.options?.find(({ flags }) => longName(flags) === io.argv.at(-2));
    const place = option === undefined ? undefined : known?.options.get(longName(option.flags).slice(2));
    if (place !== undefined && option?.complete !== undefined) place.handler = offer(await option.complete());
    for (const argument of option?.complete === undefined ? (verb.arguments ?? []) : []) {
      const slot = known?.arguments.get(argumentName(argument));
      if (slot !== undefined && argument.complete !== undefined) slot.handler = offer(await argument.complete());
    }
  }
  try {
    await command.parseAsync(io.argv, { from: 'user' });
  } catch (error) {
    const fault = usageFault(error, spec, io.argv);
    if (fault !== undefined) throw fault;
    io.stdout.write(help);
  }
  return EXIT.ok;
}

// A shell takes every line for a candidate, so the long descriptions of `--help` stay out.
function oneLine({ description: _long, ...spec }: VerbSpec): VerbSpec {
  return spec.verbs === undefined ? spec : { ...spec, verbs: spec.verbs.map(oneLine) };
}

// Finds the command being completed. Only its values are fetched, because each may need a call to the agent.
function verbTyped(spec: VerbSpec, words: readonly string[], path = ''): readonly [path: string, verb: VerbSpec] {
  const verb = spec.verbs?.find(({ name }) => name === words[0]);
  return verb === undefined
    ? [path, spec]
    : verbTyped(verb, words.slice(1), path === '' ? verb.name : `${path} ${verb.name}`);
}

function offer(values: readonly string[]): (add: (value: string, text: string) => void) => void {
  return (add) => {
    for (const value of values) add(value, '');
  };
}

/** Returns the long flag of an option: `--port` for `-p, --port <number>`. */
function longName(flags: string): string {
  return /--[\w-]+/.exec(flags)?.[0] ?? flags;
}

function argumentName(argument: ArgumentSpec): string {
  return argument.form.replace(/[<>[\].]/g, '');
}
