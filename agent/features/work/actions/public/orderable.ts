/** Declares a command that makes machines act: its input, result, requirements and risk. Pure. */
import { type OperationName, operationOf, type Risk } from '#mesh/approvals/catalogue.ts';

export interface Orderable {
  readonly name: string;
  /** The operation that the mesh approves, which sets the risk class. Null if the command needs no privileges. */
  readonly operation: OperationName | null;
  readonly summary: string;
  /** The command's arguments, apart from the target nodes; null if it takes none. */
  readonly input: {
    readonly form: string;
    readonly text: string;
    /** One pattern per argument; the last also applies to any further arguments. */
    readonly patterns: readonly RegExp[];
    readonly wordsMin: number;
    readonly wordsMax: number;
  } | null;
  /** What a target machine must have, as text for the help. */
  readonly needs: string;
  /** The requirement as a `--needs` term; `*` stands for the first argument. */
  readonly term?: string;
  /** When the command counts as done and what it returns, as text for the help. */
  readonly done: string;
  /** True if the command exchanges files with the user's terminal, and so cannot be scheduled. */
  readonly isErrand?: true;
}

export function riskOf({ operation }: Orderable): Risk {
  return operationOf(operation ?? '')?.risk ?? 'none';
}

/** The `--needs` terms that targets must meet for these arguments. */
export function termsFor({ term }: Orderable, [first = '']: readonly string[]): readonly string[] {
  return term === undefined ? [] : [term.replace('*', () => first)];
}

/**
 * Returns what is wrong with an action's arguments, or undefined if they are valid. Runs on the requesting node and
 * again on every target.
 */
export function wordsFault({ name, input }: Orderable, words: readonly string[]): string | undefined {
  if (input === null) return words.length === 0 ? undefined : `${name} takes no arguments`;
  if (words.length < input.wordsMin) return `${name} takes ${input.form}`;
  if (words.length > input.wordsMax)
    return `${name} takes ${input.wordsMax === 1 ? 'one ' : ''}${input.form}, not ${String(words.length)} arguments`;
  const odd = words.find((word, at) => (input.patterns[at] ?? input.patterns.at(-1))?.test(word) !== true);
  return odd === undefined ? undefined : `'${odd}' is not ${input.text}`;
}
