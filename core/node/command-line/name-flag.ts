/** The agent reports an invalid value by its API field. The user typed a flag, so the error names that instead. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';

/** Turns "invalid soakMs: expected at most 1h" into "--soak must be at most 1h". Other errors are returned unchanged. */
export function nameFlag(error: unknown, verb: VerbSpec | undefined, argv: readonly string[]): unknown {
  if (!isFault(error, ERROR_CODE.invalidRequest)) return error;
  const [, path, problem] = /^invalid ([\w.]+): (.+)$/s.exec(error.message) ?? [];
  if (path === undefined || problem === undefined) return error;
  const flag = flagFor(path, typedFlags(verb, argv));
  if (flag === undefined)
    return new Fault(ERROR_CODE.invalidRequest, `invalid ${path.replace(/(?<=[a-z])(Ms|Bytes)$/, '')}: ${problem}`, {
      next: error.next,
      cause: error,
    });
  const message = problem.startsWith('expected ')
    ? `${flag} must be ${problem.slice('expected '.length)}`
    : `invalid ${flag}: ${problem}`;
  return new Fault(ERROR_CODE.invalidRequest, message, {
    next: `Correct ${flag} and run the command again.`,
    cause: error,
  });
}

/** Returns the long flag of each of the command's options that the user typed. */
function typedFlags(verb: VerbSpec | undefined, argv: readonly string[]): readonly string[] {
  const end = argv.indexOf('--');
  const typed = new Set((end < 0 ? argv : argv.slice(0, end)).map((word) => word.replace(/=.*/s, '')));
  const spellings = (verb?.options ?? []).map(({ flags }) =>
    flags.split(/[ ,]+/).filter((word) => word.startsWith('-')),
  );
  return spellings.filter((names) => names.some((name) => typed.has(name))).flatMap((names) => names.slice(-1));
}

/**
 * Returns the flag that corresponds to an API field, if it is among `flags`. A field is named like its flag, possibly
 * in the plural or with a unit: `labels`, `expiresInMs`.
 */
function flagFor(path: string, flags: readonly string[]): string | undefined {
  return path
    .split('.')
    .toReversed()
    .map(
      (field) =>
        `--${field.replace(/(?<=[a-z])((In)?Ms|Bytes)$/, '').replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`,
    )
    .flatMap((name) => [name, name.replace(/s$/, '')])
    .find((name) => flags.includes(name));
}
