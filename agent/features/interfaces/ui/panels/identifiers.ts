/**
 * A message gives an identifier in parentheses after the words for what it means, because commands need it. The page has
 * no field for an identifier, and shows only the words. Pure.
 */
import { generatedSecretTitle } from '#mesh/approvals/secret-titles.ts';
import { describeCron } from './dates.ts';

/** Matches a command, or a value that the owner has typed. */
const QUOTED = /(`[^`]*`|"(?:[^"\\]|\\.)*")/;
/** Matches an app's version, the build of a release, the digest of an image or of files, and a snapshot's ID. */
const IN_PARENTHESES = / \((?:[\da-f]{7}|[\da-f]{12,64}|\d+-\d+-\d{9,}(?:-[a-z]+)?)\)/g;
/** Matches a word that may be a secret's name. Errors give the name, and not its title. */
const SECRET = /(?:\b(?:the )?secret )?(?<![\w./-])((?:app|backup)\.[a-z\d.-]*[\da-f]{12})\b/g;
const SCHEDULE = /\bat "(\d\d? \d\d? \* \* [0-6*])"/g;
/** Matches the step of a plan that changes one setting, such as "apply node a: class: (unset) -> edge". */
const SETTING = /^This will apply ([^:]+): ([\w.-]+): (.+?) -> (.+?)( \(overrides .*\))?\.$/;
const UNSET = '(unset)';

function settingSentence(text: string): string {
  const [, layer, key, before, after, overrides = ''] = SETTING.exec(text) ?? [];
  if (layer === undefined) return text;
  const setting = `the setting "${key}" of ${layer === 'mesh' ? 'the mesh' : layer}`;
  if (after === UNSET) return `This will remove ${setting}, which is ${before}.`;
  return `This will change ${setting}${before === UNSET ? '' : ` from ${before}`} to ${after}${overrides}.`;
}

export function withoutIdentifiers(text: string): string {
  const reword = (part: string): string =>
    part
      .replace(IN_PARENTHESES, '')
      .replace(/\bhas no secret (?=app\.|backup\.)/g, 'lacks ')
      .replace(SECRET, (all, name: string) => generatedSecretTitle(name) ?? all);
  return settingSentence(text)
    .replace(SCHEDULE, (_all, cron: string) => describeCron(cron))
    .split(QUOTED)
    .map((part, index) => (index % 2 === 1 ? part : reword(part)))
    .join('');
}
