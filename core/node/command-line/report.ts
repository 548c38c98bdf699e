/** Reports an error as text or as one JSON document: its cause, effect, next step and code. An error that is not a fault is reported as a bug. */
import { type Advice, adviceOf } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Output } from '#core/node/command-line/output.ts';
import { printable } from '#core/terminal/table.ts';
import type { LackingRights } from '#core/errors/lacking-rights.ts';
import type { DataLoss } from '#core/errors/loss.ts';

/**
 * An error as it is sent to clients of the local socket and to other nodes. `--json` prints the same object without
 * `changedNothing`, `inTerminal` and `lacking`.
 */
export interface ErrorReport extends Advice {
  readonly code: string;
  readonly message: string;
  readonly effect: string;
  readonly changedNothing: boolean;
  readonly retry: string;
  readonly exit: ExitCode;
  readonly losses?: readonly DataLoss[];
  readonly lacking?: LackingRights;
}

/** The reportable fields of any error. */
export function errorReport(error: unknown): ErrorReport {
  const fault = isFault(error)
    ? error
    : new Fault(ERROR_CODE.unexpectedError, `unexpected: ${messageOf(error)}`, { cause: error });
  const { code, message, effect, changedNothing, retry, exit, losses, lacking } = fault;
  return {
    code,
    message,
    effect,
    changedNothing,
    ...adviceOf(fault),
    retry,
    exit,
    ...(losses !== undefined && { losses }),
    ...(lacking !== undefined && { lacking }),
  };
}

/** Prints an error as text or JSON, according to the output mode, and returns its exit code. */
export function reportError(error: unknown, output: Output, program: string): ExitCode {
  const { changedNothing: _, inTerminal: __, lacking: ___, ...report } = errorReport(error);
  if (output.json) output.document('error', { error: report });
  else {
    const paint = output.notePalette;
    output.complain(
      // The message may quote a peer or a host, so its further lines are indented and cannot be mistaken for the lines
      // below.
      `${program}: ${paint.bad(report.message.split('\n').map(printable).join('\n    '))}`,
      `  ${paint.dim('effect')}  ${printable(report.effect)}`,
      `  ${paint.dim('next')}    ${printable(report.next)}`,
      `  ${paint.dim('code')}    ${printable(report.code)}`,
    );
    if (output.verbose)
      output.complain(
        ...stackOf(error)
          .flatMap((text) => text.split('\n'))
          .map(printable),
      );
  }
  return report.exit;
}

/** The message of whatever was thrown. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

function stackOf(error: unknown): readonly string[] {
  if (!(error instanceof Error)) return [];
  const own = [error.stack ?? error.message];
  return error.cause === undefined || error.cause === error ? own : [...own, 'caused by:', ...stackOf(error.cause)];
}
