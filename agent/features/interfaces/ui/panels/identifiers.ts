/**
 * A message gives an identifier in parentheses after the words for what it means, because commands need it. The page has
 * no field for an identifier, and shows only the words. Pure.
 */
import { withoutSecretNames } from '#mesh/approvals/secret-titles.ts';
import { describeCron } from './dates.ts';

/** Matches a command, or a value that the owner has typed. */
const QUOTED = /(`[^`]*`|"(?:[^"\\]|\\.)*")/;
/** Matches an app's version, the build of a release, the digest of an image or of files, and a snapshot's ID. */
const IN_PARENTHESES = / \((?:[\da-f]{7}|[\da-f]{12,64}|\d+-\d+-\d{9,}(?:-[a-z]+)?)\)/g;
const SCHEDULE = /\bat "(\d\d? \d\d? \* \* [0-6*])"/g;

export function withoutIdentifiers(text: string): string {
  const reword = (part: string): string => withoutSecretNames(part.replace(IN_PARENTHESES, ''));
  return text
    .replace(SCHEDULE, (_all, cron: string) => describeCron(cron))
    .split(QUOTED)
    .map((part, index) => (index % 2 === 1 ? part : reword(part)))
    .join('');
}
