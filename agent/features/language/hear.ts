/** Which nodes a sentence speaks of, by name, need, condition or rank, and what it wants to know of them. Pure. */
import type { Condition } from '#agent/features/plans/graph.ts';
import type { Lexicon, Meaning } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';

/** What has been said so far. */
export class Heard {
  readonly questions = new Set<string>();
  readonly conditions: Condition[] = [];
  readonly needs = new Set<string>();
  readonly on = new Set<string>();
  rank: { readonly question: string; readonly column: string; readonly order: 'top' | 'bottom'; readonly count: number } | null = null;
  fallback: string | null = null;
  /** How often "free" has turned a measure round. */
  freeCount = 0;
  readonly lexicon: Lexicon;

  constructor(lexicon: Lexicon) {
    this.lexicon = lexicon;
  }
}

const CONTENT = new Set<Meaning['kind']>(['question', 'adjective', 'unit', 'free', 'percent', 'gigabytes', 'cores', 'number']);
const UNITS = new Set<Meaning['kind']>(['unit', 'percent', 'gigabytes', 'cores']);
const OPPOSITE = { '>': '<', '>=': '<=', '<': '>', top: 'bottom', bottom: 'top' } as const;

/** What is asked about which nodes; a text where something is missing: the question to ask back. */
export function hear(all: readonly Meaning[], lexicon: Lexicon): Heard | string {
  const said = all.filter(({ kind }) => kind !== 'filler');
  const has = (kind: Meaning['kind']): boolean => said.some((meaning) => meaning.kind === kind);
  if (said.filter(({ kind }) => kind === 'extreme' || kind === 'most' || kind === 'least').length > 1)
    return 'by which of them? One sentence ranks by one thing.';
  const doubt = said.map((_, at) => quantityDoubt(said, at)).find((question) => question !== undefined);
  if (doubt !== undefined) return doubt;
  const heard = new Heard(lexicon);
  for (let at = 0; at < said.length; at += 1) {
    const [now, next] = [said[at], said[at + 1]];
    switch (now?.kind) {
      case 'question':
        heard.questions.add(now.question);
        break;
      case 'default':
        heard.fallback ??= now.question;
        break;
      case 'adjective':
        if (next?.kind === 'name') return `is ${next.name} meant, or every node that is ${now.adjective.says[0] ?? ''}?`;
        heard.questions.add(now.question);
        heard.conditions.push({ question: now.question, column: now.adjective.column, is: now.adjective.is, value: now.adjective.value });
        break;
      case 'name':
        heard.on.add(now.name);
        break;
      case 'need':
        heard.needs.add(now.term);
        break;
      case 'extreme':
        rankBy(heard, now.question, now.order, countOf(said) ?? (next?.kind === 'nodes' ? LIMITS.severalMax : 1));
        break;
      case 'most':
      case 'least':
        at = superlative(heard, said, at, now.kind === 'most' ? 'top' : 'bottom');
        break;
      case 'compare': {
        const end = comparison(heard, said, at);
        if (end === null) return 'compared with what? Say for example "hotter than 60 degrees" or "more than 90% full".';
        at = end;
        break;
      }
      case 'cores':
        heard.questions.add('inventory');
        break;
      case 'number':
        at = quantity(heard, said, at);
        break;
      default:
    }
  }
  if (has('top') || has('sort')) topOf(heard, said, has('sort') ? LIMITS.sortedMax : LIMITS.severalMax);
  return heard;
}

/** Everything that would be asked serves to choose. */
export function isUsed({ questions, conditions, rank }: Heard): boolean {
  return [...questions].every((question) => rank?.question === question || conditions.some((condition) => condition.question === question));
}

function rankBy(heard: Heard, question: string, order: 'top' | 'bottom', count: number, column = heard.lexicon.speechOf(question).measure): void {
  heard.questions.add(question);
  if (column !== undefined) heard.rank = { question, column, order, count };
}

/** "The 3 hottest", "which 2 nodes", "top 3": the number that measures nothing. */
function countOf(said: readonly Meaning[]): number | undefined {
  const number = said.find(({ kind }, at) => kind === 'number' && said[at - 1]?.kind !== 'compare' && !UNITS.has(said[at + 1]?.kind ?? 'filler'));
  return number?.kind === 'number' ? number.value : undefined;
}

/** "The most free memory", "the least busy": the question that comes next, by its measure or by what is free. */
function superlative(heard: Heard, said: readonly Meaning[], at: number, order: 'top' | 'bottom'): number {
  const isFree = said[at + 1]?.kind === 'free';
  const thing = said[at + (isFree ? 2 : 1)];
  if (thing?.kind !== 'question' && thing?.kind !== 'adjective') return at;
  const { free, measure } = heard.lexicon.speechOf(thing.question);
  const column = isFree || said[at + 2]?.kind === 'free' ? free : undefined;
  if (column !== undefined) heard.freeCount += 1;
  rankBy(heard, thing.question, isLowEnd(thing) ? OPPOSITE[order] : order, countOf(said) ?? 1, column ?? measure);
  return at + (isFree ? 2 : 1);
}

/** "More than 90% full", "hotter than 60 degrees", "less than 10% disk space left": up to the last word that belongs to it; null where it says nothing. */
function comparison(heard: Heard, said: readonly Meaning[], at: number): number | null {
  const [compare, number] = [said[at], said[at + 1]];
  if (compare?.kind !== 'compare' || number?.kind !== 'number') return null;
  const unit = said[at + 2]?.kind;
  // "At least 4 cores" is a need.
  if (unit === 'cores' || unit === 'gigabytes') return quantity(heard, said, at + 1);
  let end = at + 1;
  let question = compare.question;
  // "At least 2 hot nodes" counts nodes, not degrees.
  if (unit === 'adjective' && said[at + 3]?.kind === 'nodes') return null;
  let isFree = isFreeBefore(said, at);
  while (CONTENT.has(said[end + 1]?.kind ?? 'filler')) {
    const word = said[end + 1];
    if (isLowEnd(word)) return null;
    if (word?.kind === 'free') isFree = true;
    else if (word?.kind === 'question' || word?.kind === 'adjective' || word?.kind === 'unit') {
      if (question !== null && question !== word.question) break;
      question = word.question;
    } else if (word?.kind !== 'percent') break;
    end += 1;
  }
  question ??= [...heard.questions].at(-1) ?? null;
  const column = question === null ? undefined : heard.lexicon.speechOf(question).measure;
  if (question === null || column === undefined) return null;
  heard.questions.add(question);
  if (isFree) heard.freeCount += 1;
  heard.conditions.push(
    isFree ? { question, column, is: OPPOSITE[compare.is], value: 100 - number.value } : { question, column, is: compare.is, value: number.value },
  );
  return end;
}

/** "Idle", "cool": more of that is less of what is measured. */
function isLowEnd(word: Meaning | undefined): boolean {
  return word?.kind === 'adjective' && word.adjective.is.startsWith('<');
}

/** "Free memory under …", "memory left is under …"; not where that word ends a comparison before this one ("10 % free and disk over …"). */
function isFreeBefore(said: readonly Meaning[], at: number): boolean {
  const pair = [said[at - 2]?.kind, said[at - 1]?.kind];
  if (!pair.includes('free') || !pair.includes('question')) return false;
  const before = said[at - 3]?.kind;
  return before !== 'percent' && before !== 'number' && before !== 'question' && before !== 'most' && before !== 'least';
}

/** A need is the least that a node has of cores, of all its memory or of free disk. Whatever else is said in these units would choose other nodes than were meant. */
function quantityDoubt(said: readonly Meaning[], at: number): string | undefined {
  const [compare, number, unit] = [said[at - 1], said[at], said[at + 1]?.kind];
  if (number?.kind !== 'number' || (unit !== 'cores' && unit !== 'gigabytes')) return undefined;
  if (compare?.kind === 'compare' && compare.is !== '>=')
    return 'how much at least? Cores and gigabytes go with "at least"; for what is short, say for example "less than 10 % disk space left".';
  const thing = said[at + 2];
  const isPlain = thing?.kind === 'question' && (thing.question === 'disk' || (thing.question === 'memory' && said[at + 3]?.kind !== 'free'));
  return unit === 'cores' || isPlain ? undefined : 'gigabytes of what? Say "8 GB of memory" (all of it) or "10 GB of disk" (what is free).';
}

/** "4 cores", "8 GB of memory": what a node must have. Other numbers belong to what comes next. */
function quantity(heard: Heard, said: readonly Meaning[], at: number): number {
  const [number, unit, thing] = [said[at], said[at + 1], said[at + 2]];
  if (number?.kind !== 'number') return at;
  if (unit?.kind === 'cores') {
    heard.needs.add(`cores=${String(number.value)}`);
    return at + 1;
  }
  if (unit?.kind !== 'gigabytes') return at;
  const isDisk = thing?.kind === 'question' && thing.question === 'disk';
  heard.needs.add(`${isDisk ? 'disk' : 'memory'}=${String(number.value)}G`);
  return thing?.kind === 'question' ? at + 2 : at + 1;
}

/** "Top 3 nodes by temperature". */
function topOf(heard: Heard, said: readonly Meaning[], otherwise: number): void {
  const behind = said.slice(said.findIndex(({ kind }) => kind === 'top' || kind === 'sort'));
  const by = behind.find((meaning) => meaning.kind === 'question') ?? behind.find((meaning) => meaning.kind === 'adjective');
  const [question] = by !== undefined && 'question' in by ? [by.question] : heard.questions;
  if (typeof question !== 'string' || heard.rank !== null) return;
  const isFree = said.filter(({ kind }) => kind === 'free').length > heard.freeCount;
  rankBy(heard, question, isLowEnd(by) ? 'bottom' : 'top', countOf(said) ?? otherwise, isFree ? heard.lexicon.speechOf(question).free : undefined);
}
