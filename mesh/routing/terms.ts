/**
 * Parses needs and preferences. `cores=4`, `memory=2G`, `disk=10G` and `trust=0.6` are minimums, and `arch=arm64` is exact. `gpu` and any other word is
 * a skill, and any other `key=value` a label. Pure.
 */
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';
import { formatBytes, parseBytes } from '#core/terminal/size.ts';
import { ROUTING_LIMITS } from './limits.ts';
import type { NodeFacts } from './node-facts.ts';

/** One need or preference. */
export interface Term {
  /** The term as the user wrote it. */
  readonly text: string;
  /** The part before `=`. */
  readonly what: string;
  /** Returns how a node falls short of the term, such as `trust 0.42 < 0.60`, or null if the node meets it. */
  readonly miss: (node: NodeFacts) => string | null;
}

/** The names of the built-in terms. Any other name is a skill or a label. */
export const RESOURCES = ['cores', 'memory', 'disk', 'trust', 'arch', 'gpu'] as const;

/** Parses a list of terms such as `cores=4,memory=2G,ai-inference`, separated by commas or white space. */
export function parseTerms(text: string): Parsed<readonly Term[]> {
  const words = text.split(/[\s,]+/).filter((word) => word !== '');
  if (words.length > ROUTING_LIMITS.termsMax)
    return problem(`${String(words.length)} needs exceed the limit of ${String(ROUTING_LIMITS.termsMax)}`);
  const terms: Term[] = [];
  for (const word of words) {
    const term = parseTerm(word);
    if (term.kind === 'problem') return term;
    terms.push(term.value);
  }
  return parsed(terms);
}

function parseTerm(text: string): Parsed<Term> {
  const match = /^([a-z][\w./-]{0,62})(?:>?=(.{1,63}))?$/i.exec(text);
  if (match === null)
    return problem(
      `'${text}' is not a need; write for example cores=4, memory=2G, arch=arm64, trust=0.6, ai-inference or room=attic`,
    );
  const [, what = '', value] = match;
  switch (what) {
    case 'cores':
      return atLeast(text, what, count(value), (node) => node.cores, String);
    case 'memory':
      return atLeast(text, what, bytes(value), (node) => node.memoryBytes, formatBytes);
    case 'disk':
      return atLeast(text, what, bytes(value), (node) => node.diskFreeBytes, formatBytes);
    case 'trust':
      return atLeast(text, what, share(value), (node) => node.trust, twoDigits);
    case 'arch':
      if (value === undefined) return problem('arch needs a value, for example arch=arm64');
      return parsed({ text, what, miss: (node) => (node.arch === value ? null : `arch ${node.arch}, not ${value}`) });
    case 'gpu':
      if (value !== undefined) return problem('gpu takes no value');
      return parsed({ text, what, miss: (node) => (node.gpu ? null : 'no gpu') });
    default:
      return parsed({ text, what, miss: (node) => (node.skills.includes(text) ? null : `no ${text}`) });
  }
}

function atLeast(
  text: string,
  what: string,
  least: Parsed<number>,
  of: (node: NodeFacts) => number,
  words: (value: number) => string,
): Parsed<Term> {
  if (least.kind === 'problem') return problem(`${text}: ${least.problem}`);
  const { value } = least;
  return parsed({
    text,
    what,
    miss: (node) => (of(node) >= value ? null : `${what} ${words(of(node))} < ${words(value)}`),
  });
}

/** Formats a number with two decimals, rounding down, so that 0.599 is not shown as 0.60. */
function twoDigits(value: number): string {
  return (Math.floor(value * 100) / 100).toFixed(2);
}

function count(text = ''): Parsed<number> {
  return /^\d{1,5}$/.test(text) ? parsed(Number(text)) : problem('expected a number');
}

function share(text = ''): Parsed<number> {
  return /^(0?\.\d{1,4}|0|1|1\.0+)$/.test(text) ? parsed(Number(text)) : problem('expected a number from 0 to 1');
}

function bytes(text = ''): Parsed<number> {
  return parseBytes(text);
}
