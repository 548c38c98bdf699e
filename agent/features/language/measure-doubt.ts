/** "The least disk space" is what is free to people, and "a load over 2" no percentage: where a measure can be read in two ways, the question to ask back. Pure. */
import type { Heard } from './hear.ts';
import type { Lexicon } from './lexicon.ts';
import { shapeOf } from './order-shape.ts';
import type { Phrase } from './phrases.ts';

const UPTIME = /^up(times?)?$/;

/** Of an order, in which every measure chooses nodes. */
export function measureDoubt(phrases: readonly Phrase[], lexicon: Lexicon): string | undefined {
  const said = phrases.filter(({ meaning }) => meaning?.kind !== 'filler');
  if (said.some(({ text }) => UPTIME.test(text))) return 'which nodes? How long they are up chooses none: ask for it first, then name them.';
  return said.map((_, at) => percentDoubt(said, at, lexicon) ?? directionDoubt(said, at, lexicon)).find((doubt) => doubt !== undefined);
}

/** Of a question, in which a measure may also just be shown. */
export function questionDoubt(phrases: readonly Phrase[], { lexicon, rank }: Heard): string | undefined {
  const said = phrases.filter(({ meaning }) => meaning?.kind !== 'filler');
  const isUse = phrases.some(({ text }) => /^us(es?|ed|ing)$/.test(text));
  for (const [at, { text }] of said.entries()) {
    const isCompared =
      /(most|least|compare number( percent)?) (free )?$/.test(shapeOf(said.slice(0, at))) ||
      /^(free )?compare number (?!cores|gigabytes)/.test(shapeOf(said.slice(at + 1)));
    const isSorted = /\b(top|sort) /.test(shapeOf(said));
    if (UPTIME.test(text) && (isCompared || isSorted)) return 'by what? How long nodes are up is not compared: say "show the uptime".';
    const doubt =
      isCompared || (isSorted && text.endsWith('space'))
        ? (percentDoubt(said, at, lexicon) ?? (isUse ? undefined : directionDoubt(said, at, lexicon)))
        : undefined;
    if (doubt !== undefined) return doubt;
  }
  if (/(?<!compare )number (percent|unit) /.test(shapeOf(said))) return 'more than that, or less? Say for example "more than 90 % full".';
  if (rank !== null || !/\b(most|least) /.test(shapeOf(said))) return undefined;
  const measured = lexicon.verbs.questions.flatMap(({ name, speech }) => (speech?.measure === undefined ? [] : [name]));
  return /\b(most|least) (need )*nodes /.test(shapeOf(said)) ? undefined : `the most or least of what? Nodes are ranked by ${measured.join(', ')}.`;
}

function percentDoubt(said: readonly Phrase[], at: number, lexicon: Lexicon): string | undefined {
  const { text = '', meaning } = said[at] ?? {};
  if (meaning?.kind !== 'question' || lexicon.unitOf(meaning.question) !== 'percent') return undefined;
  const isBare =
    /compare number (free )?$/.test(shapeOf(said.slice(0, at))) || /^(free )?compare number (?!percent|cores|gigabytes)/.test(shapeOf(said.slice(at + 1)));
  return isBare ? `how many percent of ${text}? Say it with "%".` : undefined;
}

function directionDoubt(said: readonly Phrase[], at: number, lexicon: Lexicon): string | undefined {
  const { text = '', meaning } = said[at] ?? {};
  if (meaning?.kind !== 'question' || lexicon.speechOf(meaning.question).free === undefined || text.endsWith('usage')) return undefined;
  const isSaid = /(free|gigabytes) $/.test(shapeOf(said.slice(0, at))) || /^(compare number percent )?(free|adjective) /.test(shapeOf(said.slice(at + 1)));
  return isSaid || !isEitherWay(said, at) ? undefined : `${text} that is used, or that is free? Say "${meaning.question} usage" or "free ${text}".`;
}

/** Only "more than 90 % memory" is what is used to everybody. */
function isEitherWay(said: readonly Phrase[], at: number): boolean {
  const compare = said[said[at - 1]?.meaning?.kind === 'percent' && said[at + 1]?.meaning?.kind !== 'compare' ? at - 3 : at + 1]?.meaning;
  return compare?.kind !== 'compare' || compare.is === '<' || said[at]?.text.endsWith('space') === true;
}
