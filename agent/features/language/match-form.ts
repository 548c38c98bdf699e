/** Whether words have the form of an order (agent/features/actions/orderable.ts), and what stands in its open places. Pure. */

/** The words of one's own (`*`, `**`), and those that say which nodes (`…`). */
export interface Match {
  readonly named: readonly string[];
  readonly rest: readonly string[];
}

/** The first way in which all words fit. */
export function matchForm(form: string, words: readonly string[], isName: (word: string) => boolean): Match | undefined {
  return match(form.split(' '), words, isName);
}

function match(form: readonly string[], words: readonly string[], isName: (word: string) => boolean): Match | undefined {
  const [part, ...others] = form;
  const [word, ...following] = words;
  if (part === undefined) return words.length === 0 ? { named: [], rest: [] } : undefined;
  if (part === '…') return matchNodes(others, words);
  const optional = /^\((.*)\)$/.exec(part)?.[1];
  const choices = (optional ?? part).split('|');
  const isHere = word !== undefined && (part === '*' ? isName(word) : part === '**' || choices.includes(word.toLowerCase()));
  const found = isHere ? match(others, following, isName) : undefined;
  if (found !== undefined) return part.startsWith('*') && word !== undefined ? { ...found, named: [word, ...found.named] } : found;
  return optional === undefined ? undefined : match(others, words, isName);
}

/** The nodes take everything up to what the form ends with; a condition may stand behind that. */
function matchNodes(end: readonly string[], words: readonly string[]): Match | undefined {
  if (end.length === 0) return { named: [], rest: words };
  const at = words.findIndex((word) => word.toLowerCase() === end[0]);
  return at <= 0 || end.length > 1 ? undefined : { named: [], rest: words.toSpliced(at, 1) };
}
