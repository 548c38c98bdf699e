/** Fills in the wording of problems that have one code. Pure. */
import { withoutFullStop } from '#core/terminal/sentence.ts';
import { type Located, namesOf } from '#agent/features/cluster/status/public/verdict.ts';
import type { Plain } from '#agent/platform/health/health.ts';
import { UNKNOWN, type Wording } from './wording.ts';
import { APP_WORDINGS } from './wordings-of-apps.ts';
import { DATA_WORDINGS } from './wordings-of-data.ts';
import { NODE_WORDINGS } from './wordings-of-nodes.ts';

export const WORDINGS: ReadonlyMap<string, Wording> = new Map(
  Object.entries({ ...NODE_WORDINGS, ...DATA_WORDINGS, ...APP_WORDINGS }),
);
/** The wording for an unknown problem code, as a newer agent may report. */
const FALLBACK: Wording = ['{text}', UNKNOWN];
/**
 * Matches the first words of a problem's text that are capitalised. A text may also begin with a name, which keeps its
 * case.
 */
const FIRST_WORD =
  /^(?:the|an|no|new|only|this|too|alert|service|plugin|pool|worker|workflow|a(?= (?:node|part|banned))) /;
/**
 * The most characters of a problem's text in a headline. A longer text would push the button off a phone's screen; the
 * details have all of it.
 */
const TEXT_CHARACTERS_MAX = 200;

export const distinct = <Item>(items: readonly Item[]): readonly Item[] => [...new Set(items)];

export const appsOf = (problems: readonly Located[]): readonly string[] =>
  distinct(problems.flatMap(({ problem }) => problem.service ?? []));

/** Joins names for a sentence, as in "notes, photos and wiki". */
export const listOf = (names: readonly string[]): string => namesOf(names, ' and ');

/**
 * Returns the plain headline, data statement and step for a group of problems with one code. `alike` is the group,
 * including `first`. The headline has no full stop yet.
 */
export function sentencesOf(first: Located, alike: readonly Located[], self: string): Plain {
  const { code, severity, subject, title = subject, plain } = first.problem;
  const [headline, data, step] = WORDINGS.get(`${code} ${severity}`) ?? WORDINGS.get(code) ?? FALLBACK;
  const nodes = distinct(alike.flatMap(({ node }) => node?.name ?? []));
  const apps = appsOf(alike);
  const text = ownText(first, nodes, apps);
  const values = { nodes, apps, self: [self], text: [text], title: title === undefined ? [] : [title] };
  return {
    headline: plain?.headline ?? fill(headline, values) ?? text,
    data: plain?.data ?? fill(data, values) ?? UNKNOWN,
    step: plain?.step ?? (step === undefined ? null : fill(step, values)),
  };
}

/**
 * Fills a wording template with lists of names. Returns null if a value is missing, as it may be in the report of an
 * older agent.
 */
export function fill(template: string, values: Readonly<Record<string, readonly string[]>>): string | null {
  let result = '';
  let isPlural = false;
  for (const [index, part] of template.split(/[{}]/).entries()) {
    if (index % 2 === 0) result += part;
    else if (part.includes('|')) result += part.split('|')[Number(isPlural)] ?? '';
    else {
      const [first, ...others] = values[part] ?? [];
      if (first === undefined) return null;
      isPlural = others.length > 0;
      result += isPlural ? listOf([first, ...others]) : first;
    }
  }
  return result;
}

function ownText({ problem, isNamed }: Located, nodes: readonly string[], apps: readonly string[]): string {
  const isShared = apps.length > 1 && problem.summary !== undefined;
  const whole = isShared ? `${listOf(apps)}: ${problem.summary}` : problem.text;
  const text = whole.length > TEXT_CHARACTERS_MAX ? `${whole.slice(0, TEXT_CHARACTERS_MAX)}…` : withoutFullStop(whole);
  if (isNamed === true || nodes.length === 0)
    return FIRST_WORD.test(text) ? text.charAt(0).toUpperCase() + text.slice(1) : text;
  return /^(?:its?|this) /.test(text) ? `${listOf(nodes)}: ${text}` : `On ${listOf(nodes)}, ${text}`;
}
