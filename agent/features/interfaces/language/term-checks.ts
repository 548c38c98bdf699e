/** Rejects terms that do not agree with each other, such as "free temperature". Pure. */
import { has, isAbout, questionOf } from './disambiguate.ts';
import type { Lexicon, Token } from './lexicon.ts';
import { ask, ParseError, spanOf } from './reading.ts';

const SEPARATORS: readonly Token['kind'][] = [
  'and',
  'or',
  'but',
  'comma',
  'if',
  'nodes',
  'node',
  'pronoun',
  'all',
  'any',
];
const MEASURES = ['load', 'memory', 'disk', 'temperature'];
const SIZED = ['disk', 'memory', 'processes', 'security', 'inventory'];
/** The queries that each aspect can be said of: "updates available", "ports in use", "which kernel does it use". */
const ASPECT_QUERIES = {
  total: SIZED,
  free: [...SIZED, 'load'],
  used: [...SIZED, 'load', 'temperature', 'ports', 'services', 'addresses'],
};

export function rejectMismatches(tokens: readonly Token[], lexicon: Lexicon): void {
  for (const [at, token] of tokens.entries()) {
    const next = tokens[at + 1];
    if (isUnused(token, tokens, lexicon)) ask(`what does "${token.raw}" refer to?`);
    if (
      token.kind === 'condition' &&
      token.condition.is !== 'exists' &&
      token.before.includes('of') &&
      next?.kind === 'name' &&
      next.before.length === 0
    )
      ask(
        `is ${next.text} meant, or every node that is ${token.text}?`,
        spanOf([token, next]),
        next.text,
        `${token.text} nodes`,
      );
    if (isDevice(token, next, tokens)) throw new ParseError('unknown', `no query reports on the ${token.text} itself`);
  }
}

/**
 * Whether a token contributes nothing to the query. A unit ("in percent") or an aspect ("free") counts as used if the
 * answer shows it anyway.
 */
function isUnused(token: Token, tokens: readonly Token[], lexicon: Lexicon): boolean {
  const questions = tokens.flatMap((other) => lexicon.question(questionOf(other) ?? '') ?? []);
  // "Uptime in days", but not "a quiet week".
  if (token.kind === 'unit' && token.scale.unit === 'seconds' && !token.before.includes('in') && !has(tokens, 'count'))
    return true;
  if (token.kind === 'unit')
    return (
      token.text.includes('f') ||
      !questions.some(({ columns, name }) => name !== 'logs' && columns.some(({ unit }) => unit === token.scale.unit))
    );
  if (token.kind === 'aspect') return !isAbout(tokens, ...ASPECT_QUERIES[token.aspect]);
  return token.kind === 'any' && token.before.at(-1) === 'tell';
}

/**
 * Whether a capability word refers to the hardware device itself: "GPU temperature" is about the GPU, not about nodes
 * that have a GPU.
 */
function isDevice(token: Token, next: Token | undefined, tokens: readonly Token[]): boolean {
  if (token.kind !== 'need' || token.term.includes('=') || token.before.some((word) => /^(with|has|have)$/.test(word)))
    return false;
  if (!has(tokens, 'nodes', 'node', 'name', 'all', 'any')) return true;
  return (
    !has(tokens, 'online') &&
    ((has(tokens, 'name') && !has(tokens, 'nodes')) || (next?.kind === 'topic' && next.before.length === 0))
  );
}

/**
 * Throws a `ParseError` if two queries stand together without a conjunction, forming a compound that no query answers:
 * "disk temperature", "processes using the most CPU".
 */
export function rejectCompounds(tokens: readonly Token[]): void {
  let previous: Token | undefined;
  for (const [at, token] of tokens.entries()) {
    const isDeterminer = token.kind === 'any' && tokens[at + 1]?.kind === 'topic';
    if (SEPARATORS.includes(token.kind) && !isDeterminer) previous = undefined;
    if (questionOf(token) === undefined) continue;
    if (previous?.text.startsWith('how long') === true && token.kind === 'condition')
      ask('only the current value is known, not how long it has lasted.');
    if (previous !== undefined && questionOf(previous) !== questionOf(token) && !isSeparate(previous, token, tokens)) {
      const joined = previous.kind === 'topic' && token.kind === 'topic' ? [' and'] : [];
      ask(
        `no query combines "${previous.text}" with "${token.text}".`,
        { start: previous.end, end: previous.end },
        ...joined,
      );
    }
    previous = token;
  }
}

function isSeparate(previous: Token, token: Token, tokens: readonly Token[]): boolean {
  const follows = (pattern: RegExp): boolean => token.before.some((word) => pattern.test(word));
  // "Hot busy nodes", "if it is hot show the load".
  if (previous.kind !== 'topic') return token.kind !== 'topic' || follows(/^(show|list|give|tell|get)$/);
  // "The load of hot nodes", "the load of the hottest".
  if (token.kind !== 'topic') {
    const at = tokens.indexOf(token);
    return (
      has(tokens.slice(at + 1, at + 3), 'nodes', 'node') ||
      follows(/^(where|whichever|whatever|whoever|those)$/) ||
      (token.text.endsWith('est') && follows(/^the$/))
    );
  }
  // "CPU memory disk" is a list without commas.
  const isLongList = tokens.filter((other) => other.kind === 'topic' && isAbout([other], ...MEASURES)).length >= 3;
  const isPair =
    (isAbout([previous], ...MEASURES) && isAbout([token], 'memory', 'disk')) ||
    previous.text === 'uptime' ||
    token.text === 'uptime';
  return token.before.length === 0 && (isLongList || isPair);
}
