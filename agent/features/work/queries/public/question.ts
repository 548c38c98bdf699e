/** Declares what nodes can be asked. The command line, the answers, the comparisons and the sentence parser all derive from these declarations. */

/** A value's unit, which also selects its format. */
export type Unit = 'text' | 'count' | 'bytes' | 'percent' | 'celsius' | 'ms' | 'seconds';

export interface Column {
  readonly name: string;
  readonly unit: Unit;
  readonly text: string;
  /** Identifies the row. Rows from different nodes are compared if these columns are equal. */
  readonly isSubject?: true;
  /** A free-text subject. Numbers, times and addresses in it are ignored when comparing. */
  readonly isSentence?: true;
  /** Names the answer's source, and is not compared. */
  readonly isSource?: true;
  /** The sort order of its values; unlisted values come last. */
  readonly order?: readonly string[];
  /** Values that are suspicious in themselves, with their meaning. */
  readonly odd?: Readonly<Record<string, string>>;
}

/** Highest first. `none` marks what the mesh itself has set up. */
export const RISKS = ['high', 'medium', 'low', 'none'] as const;
export type Risk = (typeof RISKS)[number];

export type Value = string | number | null;
export type Row = Readonly<Record<string, Value>>;

/** `exists`: there is any row. */
export type Comparison = '>=' | '<=' | '>' | '<' | '=' | 'exists';

/** A word that stands for a condition: "hot". */
export interface Adjective {
  readonly says: readonly string[];
  readonly column: string;
  readonly is: Comparison;
  readonly value: number;
  /** As in a plan's conditions. */
  readonly match?: Readonly<Record<string, string>>;
  readonly rows?: 'none';
}

/** The words that refer to a question, besides its name. */
export interface Speech {
  /** Names of the thing itself: "temperature". A plural in -s needs no entry. */
  readonly nouns?: readonly string[];
  /** Nouns that give way to a more specific neighbour: "status" in "disk status". */
  readonly generic?: readonly string[];
  /** Nouns for one column: "uptime". */
  readonly columns?: Readonly<Record<string, readonly string[]>>;
  readonly adjectives?: readonly Adjective[];
  /** "hottest", and its opposite. */
  readonly most?: readonly string[];
  readonly least?: readonly string[];
  /** "hotter", and its opposite. */
  readonly above?: readonly string[];
  readonly below?: readonly string[];
  /** Words that select it if no other question is named: "scan". */
  readonly implied?: readonly string[];
  /** The column that is meant by "more than", "most" and "top 3"; `free` is its opposite, where there is one. */
  readonly measure?: string;
  readonly free?: string;
  /** Outsiders can influence the answer, for example with a failed login, so it never selects the targets of an action. */
  readonly isForeign?: true;
}

/** A question's declaration. Questions take no arguments besides the nodes and only read, so their risk class is `none`. */
export interface Question {
  readonly name: string;
  readonly summary: string;
  /** What a machine must have to answer it. */
  readonly needs: string;
  readonly speech?: Speech;
  readonly columns: readonly Column[];
  /** Shows the answers as a matrix, with one column for each value of `by` and `value` in the cells. */
  readonly matrix?: { readonly by: string; readonly value: string };
  /** Each node judges its own rows, in the columns `risk` and `reason`, so anomalies need no peers. */
  readonly isJudged?: true;
  /** Kinds of rows that can be asked for alone, which is faster. */
  readonly subjects?: readonly string[];
  /** The answer reveals people or weak points, so it requires T2. */
  readonly isPrivate: boolean;
  /** How long an ordinary node may take. */
  readonly tookMsMax: number;
}

/** Splits a comma-separated list. */
export function phrases(list: string): readonly string[] {
  return list.split(/,\s+/);
}
