/** Arguments, options and exit codes that several `store` commands share. */
import { parseMoment } from '#agent/cli/moment.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { ArgumentSpec, OptionSpec } from '#core/node/command-line/verb.ts';
import { problem } from '#core/terminal/parsed.ts';

export const name: ArgumentSpec = { form: '<name>', text: 'the name of a stored file, such as photos/cat.jpg' };
export const acceptRisk: OptionSpec = {
  flags: '--accept-risk',
  text: 'write even if only one node can take it; it is copied when others return',
};
export const versionId: OptionSpec = {
  flags: '--version-id <id>',
  text: 'a version that `robonet store versions` shows',
};
export const recursive = (text: string): OptionSpec => ({ flags: '-r, --recursive', text });
export const notFound = [EXIT.failed, 'the object does not exist'] as const;
export const someFailed = [EXIT.partlyFailed, 'some files failed; the others are done'] as const;
export const tooFew = [EXIT.tryAgain, 'too few nodes are reachable or have room'] as const;
export const asOf: OptionSpec = {
  flags: '--as-of <time>',
  text: 'the state at a time, such as 2d (ago) or "2026-03-01 18:00"',
  // Both would be read as a duration: 20260301 as seconds, and 1M as a minute.
  parse: (text) =>
    /^\s*\d{4,}\s*$|\dM\b/.test(text)
      ? problem(`'${text}' is ambiguous; write a date such as 2026-03-01, or days such as 30d`)
      : parseMoment(text),
  conflicts: ['versionId'],
};
