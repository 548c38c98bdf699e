/** Finds the parts of a sentence that may be orders, although the whole sentence reads as a question. Pure. */
import { baseFormOf } from './indirect.ts';
import { clausesOf, type Known, wordsIn } from './reason.ts';

const QUESTION = /^(?:wh\w+|how|is|are|was|were|has|did|does) |\?$/i;
/** One thing. With several, as in "have the nodes restarted", the clause is a question. */
const THING = '(?:the |my )?(?<thing>[\\w.-]+)';
/** Match an order whose verb does not come first: "have nas restarted", "nas should be restarted". */
const PASSIVE_ORDERS = [
  new RegExp(`^(?:please )?have ${THING} (?<verb>\\w+ed)(?<rest> .+)?$`),
  new RegExp(`^${THING} (?:should|must|(?:has|needs|ought) to) (?:be|get) (?<verb>\\w+ed)(?<rest> .+)?$`),
  new RegExp(`^${THING} needs (?<verb>\\w+(?:ing|ed))(?<rest> .+)?$`),
];

const passiveIn = (clause: string): Readonly<Record<string, string | undefined>> | undefined =>
  PASSIVE_ORDERS.map((pattern) => pattern.exec(clause.toLowerCase())?.groups).find(Boolean);

/** Returns the clauses that are no questions by their form. The only clause of a sentence counts if it is passive. */
export function statementsIn(sentence: string): readonly string[] {
  const clauses = clausesOf(sentence).flatMap((clause) =>
    QUESTION.test(clause) ? [clause] : clause.split(/ (?:and then|and|then) /i),
  );
  return clauses.filter(
    (clause) =>
      clause.includes(' ') && !QUESTION.test(clause) && (clauses.length > 1 || passiveIn(clause) !== undefined),
  );
}

/** Returns the orders that a clause of the sentence may mean: itself, and its active form with a name for "it". */
export function possibleOrders(clause: string, sentence: string, known: Known): readonly string[] {
  const [name, ...others] = new Set(wordsIn(sentence).filter((word) => known.isName(word)));
  const named = name === undefined || others.length > 0 ? clause : clause.replace(/\bit\b(?!')/i, name);
  const { thing = '', verb = '', rest = '' } = passiveIn(named) ?? {};
  const active = known.isName(thing) ? [`${baseFormOf(verb, known)} ${thing}${rest}`] : [];
  return [...new Set([clause, ...active, named])];
}
