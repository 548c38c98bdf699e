/** Parses a clause that orders an action on nodes. The whole clause must match one of the order templates. Pure. */
import { wordsFault } from '#agent/features/work/actions/public/orderable.ts';
import type { Step } from '#agent/features/work/workflows/public/plans/graph.ts';
import { named } from '#agent/features/work/workflows/public/plans/verbs.ts';
import { editDistance } from '#core/terminal/suggest.ts';
import { SERVICES } from './english.ts';
import type { Lexicon } from './lexicon.ts';
import { ORDER_TEMPLATES, UPDATE } from './machine-vocabulary.ts';
import type { Selection } from './parse-selection.ts';
import { parseTarget } from './parse-target.ts';
import { PIS } from './pis.ts';
import { ask, ParseError, spanOf } from './reading.ts';
import { resemblesName } from './spelling.ts';
import {
  type Captures,
  firstWordsOf,
  literalsOf,
  type Matcher,
  matchTemplate,
  mayMatch,
  parseTemplate,
} from './template.ts';
import { textOf, type Word } from './tokenize.ts';

export type Act = Extract<Step, { readonly kind: 'act' }>;

export interface OrderClause {
  readonly acts: readonly Act[];
  /** The nodes to act on, or undefined if another clause names them. */
  readonly target: Selection | undefined;
  /** The word that refers to earlier nodes, such as "it", if the clause has such a word. */
  readonly pronoun: string | undefined;
  /** The preposition to put before a node's name when a choice adds that name to the clause: "on " or empty. */
  readonly preposition: string;
}

const TEMPLATES = Object.entries(ORDER_TEMPLATES).flatMap(([action, sources]) =>
  sources.map((source) => ({ action, template: parseTemplate(source), isVerbFirst: !/^(a |\{|\[have)/.test(source) })),
);

/** The verbs that an order can begin with. */
export const ORDER_VERBS: ReadonlySet<string> = new Set(
  TEMPLATES.filter(({ isVerbFirst }) => isVerbFirst).flatMap(({ template }) => firstWordsOf(template)),
);
export const ORDER_WORDS: readonly string[] = TEMPLATES.flatMap(({ template }) => literalsOf(template));

const ARTICLES: ReadonlySet<string> = new Set(['the', 'a', 'an', 'my', 'our', ',']);
const NO_NAME =
  /^(not|no|nothing|none|never|it|them|all|every|any|some|something|everything|this|that|these|those|other|another|only|just|both|either|neither|half|again|later|soon|tomorrow|tonight|stuff|things|\d+)$/;
/** Words with another meaning that are also common names of services. */
const SERVICE_NOUNS = /^(agent|network|bluetooth|syslog|app|monitor|status|data|live|test|watch|stats|search|speaker)$/;
const PREPOSITION = /^(on|of|at|for|across|in|to|everywhere|there)$/;

/** Parses a clause as an order for nodes. Returns undefined if no template matches. */
export function parseOrder(words: readonly Word[], lexicon: Lexicon): OrderClause | undefined {
  const matcher = matcherFor(lexicon);
  let failure: ParseError | undefined;
  // "The nas shut down" is a report.
  if (/^(the|my|our) .* (shut ?down|shut off)$/.test(textOf(words))) return undefined;
  const said = new Set(words.map(({ text }) => text));
  for (const { action, template } of TEMPLATES.filter((one) => mayMatch(one.template, said)))
    for (const captures of matchTemplate(template, words, matcher)) {
      try {
        return orderOf(action, captures, lexicon);
      } catch (error) {
        if (!(error instanceof ParseError)) throw error;
        failure ??= error;
      }
    }
  // "Update the kernel on attic" and "turn off the light" are other changes, not misspelt nodes.
  if (failure !== undefined && !(UPDATE.includes(`${words[0]?.text ?? ''}`) && !isAboutNodes(words.slice(1), lexicon)))
    throw failure;
  explainMismatch(words, lexicon);
  return undefined;
}

function isAboutNodes(words: readonly Word[], lexicon: Lexicon): boolean {
  const [first] = lexicon.tag(words).tokens;
  return first === undefined || !['topic', 'unsupported'].includes(first.kind) || first.text.startsWith('package');
}

function explainMismatch(words: readonly Word[], lexicon: Lexicon): void {
  const text = textOf(words);
  if (/^(fetch|download) /.test(text))
    ask('fetch which file, and from where? Say its whole path: "fetch /etc/os-release from attic".');
  if (!/^(copy|sync|back up|backup) /.test(text)) return;
  const { tokens } = lexicon.tag(words.slice(text.startsWith('back up') ? 2 : 1));
  if (text.includes('/')) ask('copy which file, and to which path? Say "copy ./motd to /etc/motd on attic".');
  if (tokens.some(({ kind }) => kind === 'folder'))
    ask('from which node to which? Say for example "copy the camera clips from shed to attic".');
  if (!text.includes(' to ')) return;
  const spoken = tokens.filter(({ kind }) => kind === 'unknown').map((token) => token.text);
  if (spoken.length === 0) ask('copy which folder? Say for example "copy the camera clips from shed to attic".');
  const name = spoken.join('-').replaceAll(/[^a-z0-9-]+/g, '-');
  ask(
    `no node has named a folder "${spoken.join(' ')}". On both nodes, write where it is into /etc/robonet/config.yaml, for example "folders: { ${name}: /srv/${name} }", and restart the agent.`,
  );
}

function content(words: readonly Word[] = []): readonly Word[] {
  return words.filter(({ text }) => !ARTICLES.has(text) && text !== 'and');
}

function matcherFor(lexicon: Lexicon): Matcher {
  const isService = ({ text }: Word): boolean => {
    const tag = lexicon.get(text);
    const isFree =
      tag === undefined || ['service', 'unsupported', 'change'].includes(tag.kind) || SERVICE_NOUNS.test(text);
    return isFree && !NO_NAME.test(text) && !PIS.test(text) && !resemblesName(text, lexicon);
  };
  const kindsOf = (words: readonly Word[]): string => {
    const { tokens, trailing } = lexicon.tag(words);
    return [...tokens.flatMap(({ before, kind }) => [...before, kind]), ...trailing]
      .filter((word) => !ARTICLES.has(word))
      .join(' ');
  };
  return {
    skipped: ARTICLES,
    equals: (literal, { text }) => literal === text,
    accepts: (slot, words) => {
      if (slot === 'nodes') return true;
      if (slot === 'place') return words.length === 0 || PREPOSITION.test(words[0]?.text ?? '');
      if (
        words.length === 0 ||
        words.length > 12 ||
        (/^(and|,|the)$/.test(words.at(-1)?.text ?? '') && slot !== 'names')
      )
        return false;
      const [word, ...more] = content(words);
      if (word === undefined) return false;
      if (slot === 'names') return /^(name( and| comma)* ?)+$|^all( nodes)?( comma)?$/.test(kindsOf(words));
      if (slot === 'source' || slot === 'folder') return kindsOf(words) === (slot === 'source' ? 'name' : 'folder');
      if (slot === 'service')
        return (
          [word, ...more].every(isService) &&
          (more.length === 0 || words.at(-2)?.text === 'and') &&
          words.filter(({ text }) => text === 'and' || text === ',').length >= more.length
        );
      if (more.length > 0) return false;
      if (slot === 'known') return lexicon.get(word.text)?.kind === 'service';
      if (slot === 'skill')
        return (
          lexicon.skills.includes(`skill=${word.text}`) &&
          (lexicon.get(word.text)?.kind ?? 'unsupported') === 'unsupported'
        );
      if (slot === 'there') return word.text.startsWith('/');
      if (slot === 'here') return /^\.{0,2}\/|\.(sh|py|js|mjs|pl|rb|bash)$/.test(word.text);
      return (
        !NO_NAME.test(word.text) && !PREPOSITION.test(word.text) && (slot === 'word' || !lexicon.isName(word.text))
      );
    },
  };
}

function orderOf(action: string, captures: Captures, lexicon: Lexicon): OrderClause {
  const said = (...slots: readonly string[]): readonly Word[] => slots.flatMap((slot) => content(captures[slot]));
  const nodes = (captures['nodes'] ?? captures['names'] ?? captures['place'] ?? []).filter(
    (word, at, all) => word.text !== ',' || (at > 0 && at < all.length - 1),
  );
  const target = parseTarget(nodes, lexicon, captures['place'] !== undefined);
  for (const word of said('service')) {
    const near = SERVICES.find(
      (known) => known.length >= 5 && !word.text.startsWith(known) && editDistance(known, word.text) === 1,
    );
    if (near !== undefined && !SERVICES.includes(word.text))
      ask(`is the service called ${word.raw}?`, word, near, `service ${word.raw}`);
  }
  const words = said('service', 'known', 'word', 'skill', 'file', 'here', 'there').map(({ raw }) => raw);
  const lists =
    action === 'copy-folder'
      ? [copyWords(captures, target, lexicon)]
      : action === 'restart-service'
        ? words.map((word) => [word])
        : [words];
  const declared = named(lexicon.verbs.orders, action);
  for (const list of lists) {
    const fault = declared === undefined ? undefined : wordsFault(declared, list);
    if (fault !== undefined) ask(fault);
  }
  return {
    acts: lists.map((list) => ({ kind: 'act', action, words: list })),
    target,
    pronoun: target === undefined && nodes.length > 0 ? nodes.at(-1)?.text : undefined,
    preposition: captures['place'] === undefined ? '' : 'on ',
  };
}

function copyWords(captures: Captures, target: Selection | undefined, lexicon: Lexicon): readonly string[] {
  const [folder, source] = ['folder', 'source'].map((slot) => lexicon.tag(captures[slot] ?? []).tokens[0]);
  const [from, ...others] = source?.kind === 'name' ? source.names : [];
  if (folder?.kind !== 'folder' || from === undefined || others.length > 0) return ask('from which node? Name one.');
  if (target?.query.on.length !== 1 || target.query.on[0] === from)
    ask(`to which node? Name one other than ${from}.`, spanOf(captures['names'] ?? []));
  return [folder.folder, from];
}
