/** The declaration of a verb that has machines do something: what it takes, gives, needs and risks. Pure. */
import { type OperationName, operationOf, type Risk } from '#mesh/approvals/catalogue.ts';

export interface Orderable {
  readonly name: string;
  /** What the mesh approves; it has the class of risk. Null for what takes no more rights than everybody on that machine has. */
  readonly operation: OperationName | null;
  readonly summary: string;
  /** What it is told besides the nodes; null for nothing. */
  readonly input: {
    readonly form: string;
    readonly text: string;
    /** Of each word; the last one also of all further ones. */
    readonly patterns: readonly RegExp[];
    readonly wordsMin: number;
    readonly wordsMax: number;
  } | null;
  /** What a machine must have. */
  readonly needs: string;
  /** The part of that which nodes announce, as `--needs` takes it; `*` is its first word. */
  readonly term?: string;
  /** When it counts as done, and what comes back. */
  readonly done: string;
  /** It takes files from the terminal that orders it, or brings something there: no schedule can keep it. */
  readonly isErrand?: true;
}

/** Its class of risk. */
export function riskOf({ operation }: Orderable): Risk {
  return operationOf(operation ?? '')?.risk ?? 'none';
}

/** What nodes must have announced to be given it with these words. */
export function termsFor({ term }: Orderable, [first = '']: readonly string[]): readonly string[] {
  return term === undefined ? [] : [term.replace('*', () => first)];
}

/** What is wrong with the words of an action; checked where it is asked for, and again by every machine that is to act. */
export function wordsFault({ name, input }: Orderable, words: readonly string[]): string | undefined {
  if (input === null) return words.length === 0 ? undefined : `${name} takes no arguments`;
  if (words.length < input.wordsMin) return `${name} takes ${input.form}`;
  if (words.length > input.wordsMax) return `${name} takes ${input.wordsMax === 1 ? 'one ' : ''}${input.form}, not ${String(words.length)} arguments`;
  const odd = words.find((word, at) => (input.patterns[at] ?? input.patterns.at(-1))?.test(word) !== true);
  return odd === undefined ? undefined : `'${odd}' is not ${input.text}`;
}
