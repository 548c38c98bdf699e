/** Applies the rewrite rules to a request, and again to their results. Pure. */
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import type { Known } from './reason.ts';
import { REWRITE_RULES } from './rewrite-rules.ts';

const RULES = REWRITE_RULES.map(([pattern, replacement]) => [new RegExp(`^(?:${pattern})$`), replacement] as const);
const WORD = /[^\s,]+/g;
const NOUN_PHRASE =
  /(?<!\S)(?:(?:the|my|our|that) )?(?:(APP)(?: app| service)?|(NODE)(?: pi| node| box| machine| server)?)(?![^\s,])/g;

/** Returns other wordings of a lower-case request. The wordings with the fewest rewrites come first. */
export function rewritesOf(request: string, known: Known): readonly string[] {
  const words: readonly string[] = request.match(WORD) ?? [];
  const node = words.find((word) => known.isNode(word));
  const app = words.find((word) => known.isRunning(word) && !known.isNode(word));
  const kinds = new Map([
    [node, 'NODE'],
    [app, 'APP'],
  ]);
  const names = new Map([...kinds].map(([name, kind]) => [kind, name]));
  const general = request.replaceAll(WORD, (word) => kinds.get(word) ?? word).replaceAll(NOUN_PHRASE, '$1$2');
  // The loop also visits the wordings that it adds.
  const wordings = new Set([general]);
  for (const wording of wordings) {
    if (wordings.size >= LIMITS.rewordingsMax) break;
    for (const [pattern, replacement] of RULES) wordings.add(wording.replace(pattern, replacement));
  }
  // Without its article, "the wiki update" would be an order.
  if (/^(?:APP|NODE)/.test(general)) wordings.delete(general);
  return [...wordings].map((wording) => wording.replaceAll(WORD, (word) => names.get(word) ?? word));
}
