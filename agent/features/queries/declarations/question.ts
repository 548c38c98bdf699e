/** What every node can be asked about itself, as data: the command line, the answers of nodes, comparisons and sentences are all made from it. */

/** How a value is meant, and shown. */
export type Unit = 'text' | 'count' | 'bytes' | 'percent' | 'celsius' | 'ms' | 'seconds';

/** One field of an answer. */
export interface Column {
  readonly name: string;
  readonly unit: Unit;
  readonly text: string;
  /** Says what the row is about: rows of different nodes are compared where these are equal. */
  readonly isSubject?: true;
  /** A subject that is a sentence: numbers, times and addresses in it do not make a difference. */
  readonly isSentence?: true;
  /** Says where the answer is from: no difference between nodes. */
  readonly isSource?: true;
  /** Its values in the order in which rows stand; others come behind them. */
  readonly order?: readonly string[];
  /** Values that are worth a look by themselves, with what they mean. */
  readonly odd?: Readonly<Record<string, string>>;
}

export type Value = string | number | null;
/** A row of an answer, by column. */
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

/** How people speak of a question, besides by its name. */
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
  /** Words that mean it where no other question is named: "scan". */
  readonly implied?: readonly string[];
  /** The column that is meant by "more than", "most" and "top 3"; `free` is its opposite, where there is one. */
  readonly measure?: string;
  readonly free?: string;
  /** Strangers can bring it about, with a failed login for one: it never chooses the nodes that something is done to. */
  readonly isForeign?: true;
}

/** The declaration of a question. It is told nothing but the nodes and only reads: its class of risk is `none`. */
export interface Question {
  readonly name: string;
  readonly summary: string;
  /** What a machine must have to answer it. */
  readonly needs: string;
  readonly speech?: Speech;
  readonly columns: readonly Column[];
  /** Answers of several nodes are best read as a matrix: a column for each value of `by`, and this value in it. */
  readonly matrix?: { readonly by: string; readonly value: string };
  /** Kinds of rows that can be asked for alone, which is faster. */
  readonly subjects?: readonly string[];
  /** The answer says something about people or weak points: members below T2 are not told. */
  readonly isPrivate: boolean;
  /** How long an ordinary node may take. */
  readonly tookMsMax: number;
}

/** Splits a comma-separated list. */
export function phrases(list: string): readonly string[] {
  return list.split(/,\s+/);
}
