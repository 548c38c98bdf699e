/**
 * Sentences that have machines do something: `reboot the hottest node`, `restart nginx on attic if its memory is over 90 %`. Stricter than questions: the action stands first, every word behind
 * it must help to say which nodes, and which must be said. What is not wholly understood is never an action. Pure.
 */
import { formsOf, type Orderable, termsFor, wordsFault } from '#agent/features/actions/orderable.ts';
import { choosing } from './choosing.ts';
import { hear, type Heard, isUsed } from './hear.ts';
import type { Lexicon, Meaning } from './lexicon.ts';
import { type Match, matchForm } from './match-form.ts';
import { measureDoubt } from './measure-doubt.ts';
import { shapeDoubt } from './order-shape.ts';
import { meaningsOf, type Phrase, phrasesOf } from './phrases.ts';
import { type Reading, unclear } from './reading.ts';
import { wordFault } from './word-fault.ts';

/** Words before an order that leave it one. */
export const POLITE = new Set('please could can would you will i want like to now then'.split(' '));
/** Words between the names of nodes that add nothing. */
const SMALL = new Set('a an the of on in at and with that which is are has have having please now'.split(' '));
/** Words behind "if" that stand for the nodes. */
export const THEY = new Set('it its they their the that'.split(' '));
/** Of what a condition is made of. */
const MEASURES = new Set<Meaning['kind']>(['question', 'adjective', 'compare', 'number', 'unit', 'percent', 'free']);
/** Of what nodes are chosen by. */
const CHOOSES = new Set<Meaning['kind']>([...MEASURES, 'all', 'nodes', 'one', 'name', 'need', 'extreme', 'most', 'least', 'cores', 'gigabytes']);
/** Words that are no service and no package. */
const NO_NAME = /^(not|no|nothing|none|never|it|them|services?|some|something|this|these|those|other|another|only|just|both|either|neither|half|again|\d+)$/i;

/** An order as a graph, or what is wrong with it; `undefined` where the sentence is none. */
export function readOrder(all: readonly string[], lexicon: Lexicon): Reading | undefined {
  const words = all.slice(all.findIndex((word) => !POLITE.has(word.toLowerCase())));
  const isName = (word: string): boolean => lexicon.get(word.toLowerCase()) === undefined && !NO_NAME.test(word);
  for (const order of lexicon.verbs.orders)
    for (const form of formsOf(order)) {
      const match = matchForm(form, words, isName);
      if (match !== undefined && wordsFault(order, match.named) === undefined) return understand(order, form, match, lexicon);
    }
  const [first = ''] = words;
  const { otherwise } = lexicon.verbs.orders.find((order) => order.otherwise?.word === first.toLowerCase()) ?? {};
  if (otherwise !== undefined) return unclear(otherwise.question);
  const change = lexicon.get(first.toLowerCase());
  if (change?.kind === 'change' && change.risk === 'irreversible' && isOpenWhere(words.slice(1), lexicon))
    return { kind: 'refused', word: change.word, risk: change.risk, question: 'Which nodes do you mean?' };
  return first.toLowerCase() === 'if' && phrasesOf(words, lexicon).some(({ meaning }) => meaning?.kind === 'change')
    ? unclear('what is to be done, and where? Say it the other way round: "reboot attic if it is hot".')
    : undefined;
}

/** "The old ones": no name, and nothing else that is wholly understood. */
function isOpenWhere(words: readonly string[], lexicon: Lexicon): boolean {
  const place = words.slice(words.findLastIndex((word) => word.toLowerCase() === 'on') + 1);
  const isNamed = phrasesOf(words, lexicon).some(({ text, meaning }) => meaning?.kind === 'name' || text === 'everywhere');
  const phrases = phrasesOf(place, lexicon);
  const isChosen = meaningsOf(phrases).some(({ kind }) => kind !== 'filler' && kind !== 'nodes');
  return !isNamed && (!isChosen || shapeDoubt(phrases, false) !== undefined);
}

function understand(order: Orderable, form: string, { named, rest }: Match, lexicon: Lexicon): Reading {
  const at = rest.findIndex((word) => word.toLowerCase() === 'if');
  const main = phrasesOf(at < 0 ? rest : rest.slice(0, at), lexicon);
  const condition =
    at < 0
      ? []
      : phrasesOf(
          rest.slice(at + 1).filter((word) => !THEY.has(word.toLowerCase())),
          lexicon,
        );
  const fault = wordFault([...main, ...condition], lexicon) ?? oddWord(main, CHOOSES) ?? oddWord(condition, MEASURES);
  if (fault !== undefined) return fault;
  const [nodes, when] = [main, condition].map((phrases) => hear(meaningsOf(phrases), lexicon));
  if (nodes === undefined || typeof nodes === 'string') return unclear(nodes ?? '');
  if (when === undefined || typeof when === 'string') return unclear(when ?? '');
  if (at >= 0 && (when.conditions.length === 0 || !isUsed(when) || !areCounted(meaningsOf(condition))))
    return unclear('if what? Say for example "if it is hotter than 80 degrees".');
  const isAll = main.some(({ meaning }) => meaning?.kind === 'all');
  const isSaid = isAll || nodes.on.size > 0 || nodes.needs.size > 0 || nodes.conditions.length > 0 || nodes.rank !== null;
  if (!isSaid || isPartMeant(main, nodes) || (isAll && nodes.on.size > 0) || !isUsed(nodes) || !areCounted(meaningsOf(main)))
    return unclear('which nodes? Name them, or say "all nodes", "the hottest node", "nodes with a camera".');
  if (isSomeMeant(main, nodes)) return unclear('which of them? Name them, or say "the hottest node", "the 2 busiest nodes".');
  if (isSumMeant(main)) return unclear('both, or only who is both? Names and other ways to choose do not add up: say one sentence for each.');
  // Conditions come before the ranking: where the first one does not meet them, another node would take its place.
  if (nodes.rank !== null && at >= 0)
    return unclear('that node only, or the first of those that are so? Name it, or say "the hottest node with more than 90 % memory".');
  const frees = [...main, ...condition].filter(({ meaning }) => meaning?.kind === 'free').length;
  if (frees !== nodes.freeCount + when.freeCount) return unclear('how much is free, and of what? Say for example "less than 10 % free memory".');
  for (const question of when.questions) nodes.questions.add(question);
  const foreign = [...nodes.questions].find((question) => lexicon.speechOf(question).isForeign === true);
  if (foreign !== undefined) return unclear(`which nodes? What strangers can bring about (${foreign}) chooses none: ask for it first, then name them.`);
  // "Flush the cache" is done to something on the nodes, too, and a form may have the word that leads to them itself.
  const hasObject = (order.input !== null || form.includes('(the)')) && !/ (from|to|on) \u2026/.test(form);
  const doubt = shapeDoubt(main, hasObject) ?? measureDoubt(main, lexicon) ?? measureDoubt(condition, lexicon);
  if (doubt !== undefined) return unclear(doubt);
  nodes.conditions.push(...when.conditions);
  for (const term of termsFor(order, named)) nodes.needs.add(term);
  return { kind: 'graph', graph: [...choosing(nodes), { kind: 'act', action: order.name, words: named }] };
}

/** A word that has a meaning, but none here. */
function oddWord(phrases: readonly Phrase[], known: ReadonlySet<Meaning['kind']>): Reading | undefined {
  const odd = phrases.find(({ text, meaning }) => meaning !== undefined && !known.has(meaning.kind) && !SMALL.has(text));
  return odd === undefined ? undefined : unclear(`what does "${odd.text}" say about which nodes are meant?`);
}

/** "Turn off the camera on attic" is about the camera, not about the node: what nodes have says which are meant only beside a word for nodes, and behind no "on". */
function isPartMeant(main: readonly Phrase[], { needs, on }: Heard): boolean {
  if (needs.size === 0) return false;
  const isBeside = main.some(({ meaning }) => meaning?.kind === 'nodes' || meaning?.kind === 'one');
  return on.size > 0 || !isBeside || main.some(({ meaning }, at) => meaning?.kind === 'need' && /^(on|of|in|at)$/.test(main[at + 1]?.text ?? ''));
}

/** "Most nodes in the attic", "one of the hot nodes": not all that fit, and nothing says which. */
function isSomeMeant(main: readonly Phrase[], { rank }: Heard): boolean {
  return (
    rank === null &&
    main.some(
      ({ text, meaning }, at) =>
        meaning?.kind === 'most' || meaning?.kind === 'least' || (/^(?:one|an?)$/.test(text) && main.slice(0, at).every((word) => word.text === 'on')),
    )
  );
}

/** "Attic and the hot nodes": steps only ever narrow down. */
function isSumMeant(main: readonly Phrase[]): boolean {
  const said = main.filter(({ text, meaning }) => text === 'and' || (meaning?.kind !== 'filler' && meaning?.kind !== 'one'));
  return said.some(({ text }, at) => text === 'and' && (said[at - 1]?.meaning?.kind === 'name') !== (said[at + 1]?.meaning?.kind === 'name'));
}

/** Every number belongs to something, and "the hottest nodes" says how many. */
function areCounted(meanings: readonly Meaning[]): boolean {
  const said = meanings.filter(({ kind }) => kind !== 'filler');
  return said.every(({ kind }, at) => {
    const [before, next] = [said[at - 1]?.kind, said[at + 1]?.kind];
    if (kind === 'extreme') return next !== 'nodes' || before === 'number';
    return kind !== 'number' || before === 'compare' || next === 'extreme' || next === 'cores' || next === 'gigabytes';
  });
}
