/**
 * Runs a program from its command table: parses the arguments, runs the command, and turns every outcome into an exit
 * code. Never exits the process itself; `main` does, after flushing.
 */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import { buildCommand, type Chosen, ParseStop } from '#core/node/command-line/build.ts';
import { withForeignSeparator } from '#core/node/command-line/foreign-words.ts';
import { ALL_TOPICS, topicPage } from '#core/node/command-line/help-topics.ts';
import { nameFlag } from '#core/node/command-line/name-flag.ts';
import { Output } from '#core/node/command-line/output.ts';
import type { ProgramIo } from '#core/node/command-line/program-io.ts';
import { reportError } from '#core/node/command-line/report.ts';
import { usageFault } from '#core/node/command-line/usage.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { ProgramSpec, VerbSpec } from '#core/node/command-line/verb.ts';

const CLEAN_UP_MS_MAX = 2_000;

/** Runs the program and returns its exit code, after all output is written. */
export async function runProgram(spec: ProgramSpec, io: ProgramIo): Promise<number> {
  let output = outputFor(io, flagsSeen(io.argv));
  const chosen: Chosen[] = [];
  let help = '';
  try {
    // The help of `completion` comes from the command table, like that of any other command.
    const wantsScript = io.argv[0] === 'completion' && !io.argv.some((word) => word === '--help' || word === '-h');
    if (io.argv[0] === 'complete' || wantsScript) {
      const { runCompletion } = await import('#core/node/command-line/completion.ts');
      return await runCompletion(spec, io);
    }
    const [first, subject] = io.argv;
    if (first === 'help' && subject !== undefined && !subject.startsWith('-') && spec.topics !== undefined) {
      if (subject === ALL_TOPICS) return await runProgram({ ...spec, topics: undefined }, { ...io, argv: ['--help'] });
      if (spec.verbs?.some(({ name }) => name === subject) === true) {
        const path = io.argv.slice(1).filter((word) => !word.startsWith('-'));
        return await runProgram(spec, { ...io, argv: [...path, '--help'] });
      }
      io.stdout.write(topicPage(spec, spec.topics, subject));
      return EXIT.ok;
    }
    // Only the named command is built, because building all of them would add milliseconds to every run.
    const named = spec.verbs?.find(({ name }) => name === io.argv[0]);
    const command = buildCommand(
      named === undefined ? spec : { ...spec, verbs: [named] },
      (choice) => chosen.push(choice),
      (text) => {
        help += text;
      },
    );
    const argv = withForeignSeparator(spec, io.argv);
    try {
      await command.parseAsync(argv, { from: 'user' });
    } catch (error) {
      const fault = usageFault(error, spec, io.argv);
      if (fault !== undefined) throw fault;
      if (error instanceof ParseStop && error.stop.code === 'commander.help' && error.stop.exitCode !== 0) {
        // A command group was called without a subcommand.
        return withoutVerb(spec, help === '' ? error.command.helpInformation() : help, output, io);
      }
      io.stdout.write(help);
      return EXIT.ok;
    }
    const [choice] = chosen;
    if (choice?.verb.run === undefined) {
      return withoutVerb(spec, help === '' ? command.helpInformation() : help, output, io);
    }
    const invocation = choice.invocation.withEnv(io.env);
    output = outputFor(io, {
      json: invocation.flag('json'),
      quiet: invocation.flag('quiet'),
      verbose: invocation.flag('verbose'),
      colour: invocation.flag('color'),
    });
    const running = Promise.resolve(choice.verb.run(invocation, { output, env: io.env, signal: io.signal }));
    const cleanUpMsMax = cleanUpLimitOf(choice.verb, invocation) ?? cleanUpLimitOf(spec, invocation);
    const ended = await Promise.race([
      running.then((code) => code ?? EXIT.ok),
      interruption(io.signal, cleanUpMsMax ?? CLEAN_UP_MS_MAX),
    ]);
    return interrupted(io.signal) && choice.verb.endsOnSignal !== true ? EXIT.interrupted : ended;
  } catch (error) {
    if (io.signal.aborted) {
      if (!interrupted(io.signal)) return EXIT.ok;
      return output.json
        ? reportError(new Fault(ERROR_CODE.interrupted, 'interrupted'), output, spec.name)
        : EXIT.interrupted;
    }
    return reportError(nameFlag(error, chosen[0]?.verb, io.argv), output, spec.name);
  }
}

/**
 * Handles a program or command group that was called without a subcommand. Prints the help, or an error with `--json`.
 */
function withoutVerb(spec: ProgramSpec, help: string, output: Output, io: ProgramIo): ExitCode {
  if (output.json)
    return reportError(new Fault(ERROR_CODE.invalidCommandLine, 'a command is missing'), output, spec.name);
  io.stderr.write(help);
  return EXIT.usage;
}

function cleanUpLimitOf({ cleanUpMsMax }: Pick<VerbSpec, 'cleanUpMsMax'>, invocation: Invocation): number | undefined {
  return typeof cleanUpMsMax === 'function' ? cleanUpMsMax(invocation) : cleanUpMsMax;
}

function interrupted(signal: AbortSignal): boolean {
  return signal.aborted && signal.reason !== 'output-closed';
}

/**
 * Returns a promise of the exit code that resolves `graceMs` after the signal aborts. It ends commands that do not
 * return by themselves.
 */
function interruption(signal: AbortSignal, graceMs: number): Promise<ExitCode> {
  return new Promise((resolve) => {
    const end = (): void => {
      const timer = setTimeout(() => {
        resolve(interrupted(signal) ? EXIT.interrupted : EXIT.ok);
      }, graceMs);
      timer.unref();
    };
    if (signal.aborted) end();
    else signal.addEventListener('abort', end, { once: true });
  });
}

// Before parsing has succeeded the global flags are looked for by hand, so that usage errors honour them too.
function flagsSeen(argv: readonly string[]): { json: boolean; quiet: boolean; verbose: boolean; colour: boolean } {
  const end = argv.indexOf('--');
  const words = end < 0 ? argv : argv.slice(0, end);
  const has = (...flags: readonly string[]): boolean => words.some((word) => flags.includes(word));
  return {
    json: has('--json'),
    quiet: has('-q', '--quiet'),
    verbose: has('-v', '--verbose'),
    colour: !has('--no-color'),
  };
}

function outputFor(io: ProgramIo, flags: { json: boolean; quiet: boolean; verbose: boolean; colour: boolean }): Output {
  return new Output(io.stdout, io.stderr, flags, io.env);
}
