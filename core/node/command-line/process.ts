/** Connects {@link ProgramIo} to the real process: signals, a stdout that may close, and the exit. Only `main` files import this. */
import { isUtf8 } from 'node:buffer';
import { existsSync, readFileSync } from 'node:fs';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { preventExitDeadlock } from '#core/node/command-line/exit-deadlock.ts';
import { Output } from '#core/node/command-line/output.ts';
import type { ProgramIo } from '#core/node/command-line/program-io.ts';
import { reportError } from '#core/node/command-line/report.ts';
import { runProgram } from '#core/node/command-line/run.ts';
import { failInputOnInterrupt, repairStandardStreams } from '#core/node/command-line/standard-streams.ts';
import type { ProgramSpec } from '#core/node/command-line/verb.ts';

const OWN_ARGUMENTS = '/proc/self/cmdline';

/** The arguments after the program's name. A single executable, like Node, puts two entries before them. */
export function processArguments(): readonly string[] {
  return process.argv.slice(2);
}

/** Run the program on this process and end it with the program's exit code. */
export async function runProcess(spec: ProgramSpec): Promise<void> {
  repairStandardStreams();
  preventExitDeadlock();
  const ending = new AbortController();
  failInputOnInterrupt(ending.signal);
  const io: ProgramIo = {
    argv: processArguments(),
    env: process.env,
    stdout: process.stdout,
    stderr: process.stderr,
    signal: ending.signal,
  };
  const onSignal = (): void => {
    if (ending.signal.aborted) process.exit(130); // a second signal exits at once
    ending.abort('interrupted');
  };
  process.on('SIGINT', onSignal);
  process.on('SIGTERM', onSignal);
  process.on('SIGHUP', onSignal);
  for (const stream of [process.stdout, process.stderr]) {
    stream.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EPIPE') ending.abort('output-closed');
      // An error on stderr loses no data and cannot be reported.
      else if (stream === process.stdout) {
        const fault = new Fault(ERROR_CODE.outputUnwritable, `the output could not be written: ${error.message}`, {
          cause: error,
        });
        process.exit(reportError(fault, new Output(io.stderr, io.stderr, flagsOf(io.argv), io.env), spec.name));
      }
    });
  }
  // A bug in a callback ends the program like any other error: a short message, exit code 1, the stack with -v.
  for (const surprise of ['uncaughtException', 'unhandledRejection'] as const) {
    process.on(surprise, (error: unknown) => {
      process.exit(reportError(error, new Output(io.stdout, io.stderr, flagsOf(io.argv), io.env), spec.name));
    });
  }
  const garbled = garbledArgument(io.argv);
  const code =
    garbled === undefined
      ? await runProgram(spec, io)
      : reportError(garbled, new Output(io.stdout, io.stderr, flagsOf(io.argv), io.env), spec.name);
  // Pipes and files are written synchronously on Linux; elsewhere an empty write tells when everything before it is out.
  await new Promise<void>((resolve) => {
    if (process.stdout.writableLength === 0) resolve();
    else
      process.stdout.write('', () => {
        resolve();
      });
  });
  // A failed write is reported in the next event-loop turn. Exiting earlier would return 0 although output was lost.
  await new Promise((resolve) => setImmediate(resolve));
  process.exit(code);
}

/**
 * Returns a fault if an argument is not valid UTF-8. Node replaces the invalid bytes, which would alter a value or make
 * two names equal.
 */
function garbledArgument(argv: readonly string[]): Fault | undefined {
  const word = argv.find((each) => each.includes('\ufffd'));
  if (word === undefined || !existsSync(OWN_ARGUMENTS) || isUtf8(readFileSync(OWN_ARGUMENTS))) return undefined;
  return new Fault(ERROR_CODE.invalidCommandLine, `the argument '${word}' is not UTF-8`, {
    next: 'Pass such a value on standard input. For such a file, name its folder.',
  });
}

function flagsOf(argv: readonly string[]): { json: boolean; quiet: boolean; verbose: boolean; colour: boolean } {
  return {
    json: argv.includes('--json'),
    quiet: false,
    verbose: argv.includes('-v') || argv.includes('--verbose'),
    colour: !argv.includes('--no-color'),
  };
}
