/**
 * The types that declare a query. The command line, the answers, the comparisons and the sentence parser all derive
 * from these declarations.
 */

/** A value's unit, which also selects its format. */
export type Unit = 'text' | 'count' | 'bytes' | 'percent' | 'celsius' | 'ms' | 'seconds';

export interface Column {
  readonly name: string;
  readonly unit: Unit;
  readonly text: string;
  /** True if the column identifies the row. Rows from different nodes are compared if all such columns are equal. */
  readonly isSubject?: true;
  /** True if the column is a subject in free text. Numbers, times and addresses in it are ignored when comparing. */
  readonly isSentence?: true;
  /** True if the column names the source of the row, and is not compared between nodes. */
  readonly isSource?: true;
  /** The sort order of the column's values; unlisted values come last. */
  readonly order?: readonly string[];
  /** Values that are suspicious in themselves, with their meaning. */
  readonly odd?: Readonly<Record<string, string>>;
}

/** The risk levels of a finding, highest first. `none` marks what the mesh itself has set up. */
export const RISKS = ['high', 'medium', 'low', 'none'] as const;
export type Risk = (typeof RISKS)[number];

export type Value = string | number | null;
export type Row = Readonly<Record<string, Value>>;

/** How a condition compares a column with a value. `exists` holds if there is any row. */
export type Comparison = '>=' | '<=' | '>' | '<' | '=' | 'exists';

/**
 * A word in a sentence that stands for a condition on a query's rows, as "hot" stands for a temperature of 70 or more.
 */
export interface Adjective {
  readonly says: readonly string[];
  readonly column: string;
  readonly is: Comparison;
  readonly value: number;
  /**
   * Limits the condition to rows with these column values. With `rows: 'none'`, the condition holds if no row meets it.
   */
  readonly match?: Readonly<Record<string, string>>;
  readonly rows?: 'none';
}

/** The words with which a sentence for `robonet do` can refer to a query, besides the query's name. */
export interface Speech {
  /** Nouns for what the query measures, such as "temperature". A plural in -s needs no entry. */
  readonly nouns?: readonly string[];
  /**
   * Nouns that select the query only if no more specific noun stands next to them: "status" is ignored in "disk
   * status".
   */
  readonly generic?: readonly string[];
  /** Nouns that select one column, such as "uptime", by column name. */
  readonly columns?: Readonly<Record<string, readonly string[]>>;
  readonly adjectives?: readonly Adjective[];
  /** Superlatives that select the node with the highest value, such as "hottest". `least` holds their opposites. */
  readonly most?: readonly string[];
  readonly least?: readonly string[];
  /** Comparatives that mean a higher value, such as "hotter". `below` holds their opposites. */
  readonly above?: readonly string[];
  readonly below?: readonly string[];
  /** Words that select this query if the sentence names no other, such as "scan". */
  readonly implied?: readonly string[];
  /**
   * The column that "more than", "most" and "top 3" refer to. `free` is the column with the opposite meaning, if there
   * is one.
   */
  readonly measure?: string;
  readonly free?: string;
  /**
   * True if outsiders can influence the answer, for example with a failed login. Such a query never selects the targets
   * of an action.
   */
  readonly isForeign?: true;
}

/**
 * The declaration of a query. Queries take no arguments besides the nodes and only read, so their risk class is `none`.
 */
export interface Question {
  readonly name: string;
  readonly summary: string;
  /** What a machine must have to answer the query, as text for the documentation. */
  readonly needs: string;
  readonly speech?: Speech;
  readonly columns: readonly Column[];
  /** Shows the answers as a matrix, with one column for each value of `by` and `value` in the cells. */
  readonly matrix?: { readonly by: string; readonly value: string };
  /**
   * True if each node judges its own rows, in the columns `risk` and `reason`, so that anomalies can be found without
   * other nodes.
   */
  readonly isJudged?: true;
  /** The kinds of rows that can be requested alone, which is faster than the whole query. */
  readonly subjects?: readonly string[];
  /** True if the answer reveals people or weak points, so that the query requires trust level T2. */
  readonly isPrivate: boolean;
  /** How long an ordinary node may take to answer. */
  readonly tookMsMax: number;
}

/** Splits a comma-separated list. */
export function phrases(list: string): readonly string[] {
  return list.split(/,\s+/);
}
