/** A feature's part of the web page, as data. `Feature.panels` loads it inside `robonet ui`, which may run on an operator's laptop. */
import type { Api, ApiCaller, InputOf, UnaryMethod } from './contract.ts';

export type Tone = 'good' | 'warning' | 'critical' | 'active' | 'muted';

/** Opens a panel, with `item` passed to its `load`. `{ panel: 'nodes', item: NODE_NAME }` opens a node. */
export interface Link {
  readonly panel: string;
  readonly item?: string | undefined;
}

/** `time` is Unix milliseconds, shown as "3 min ago". `percent` is 0 to 100, shown as a bar. */
export type Unit = 'bytes' | 'bytes/s' | 'percent' | 'ms' | 'time' | 'celsius' | 'watts' | 'volts' | 'count';

/** Always rendered as text, never as HTML. A tone draws a status dot. Only an HTTP or HTTPS `url` becomes a link. Null is shown as a dash. */
export type Cell =
  | string
  | number
  | null
  | {
      readonly text: string;
      readonly tone?: Tone | undefined;
      readonly link?: Link | undefined;
      readonly url?: string;
      readonly code?: boolean;
    }
  | { readonly value: number | null; readonly unit: Unit };

/** A text field that is asked for first. Its value is added to the input under `name`. */
export interface Field {
  readonly name: string;
  readonly label: string;
  readonly optional?: boolean;
}

/** A button that calls an API method with the operator's rights. If the result has a `request`, it is signed and awaited as in a command. */
export type Action<Method extends UnaryMethod = UnaryMethod> = {
  [Name in Method]: {
    readonly label: string;
    readonly method: Name;
    readonly input: Partial<InputOf<Api[Name]>>;
    /** A question to confirm first, such as "Stop web on all nodes?". */
    readonly confirm?: string;
    readonly fields?: readonly Field[];
    readonly danger?: boolean;
  };
}[Method];

export interface Figures {
  readonly kind: 'figures';
  readonly figures: readonly { readonly label: string; readonly value: Cell; readonly note?: string | undefined }[];
}

/** The page sorts, filters and paginates it. The first cell names the row. */
export interface Table<Button = Action> {
  readonly kind: 'table';
  readonly title: string;
  readonly columns: readonly string[];
  readonly rows: readonly { readonly cells: readonly Cell[]; readonly actions?: readonly Button[] }[];
  /** Shown without rows; name the command that adds one, in backticks. */
  readonly empty: string;
}

/** Steps are laid out from left to right, each after those it `needs`. */
export interface Graph {
  readonly kind: 'graph';
  readonly title: string;
  readonly steps: readonly {
    readonly id: string;
    readonly label: string;
    readonly needs: readonly string[];
    readonly detail?: string | undefined;
    readonly state?: { readonly text: string; readonly tone: Tone } | undefined;
  }[];
}

export interface Chart {
  readonly kind: 'chart';
  readonly title: string;
  readonly unit: Unit;
  /** Unix milliseconds, ascending. Each series has one value for each; null is a gap. */
  readonly times: readonly number[];
  readonly series: readonly { readonly label: string; readonly values: readonly (number | null)[] }[];
}

/** Labelled values, with the buttons that concern the whole subject. */
export interface Details<Button = Action> {
  readonly kind: 'details';
  readonly title: string;
  readonly entries: readonly (readonly [label: string, value: Cell])[];
  readonly actions?: readonly Button[];
}

/** Preformatted text, such as a log. */
export interface Text {
  readonly kind: 'text';
  readonly title: string;
  readonly text: string;
}

export type Block<Button = Action> = Figures | Table<Button> | Graph | Chart | Details<Button> | Text;

export interface PanelRequest {
  /** Has the operator's rights. Streams are cancelled when the browser leaves. */
  readonly api: ApiCaller;
  /** From a `Link`; undefined on the panel's own page. */
  readonly item: string | undefined;
  /** The time range to chart. The page offers a choice whenever it shows a chart. */
  readonly sinceMs: number;
  /** From the search box; empty without one. */
  readonly query: string;
}

export interface Panel {
  /** Unique, and part of the page's address: `services`. */
  readonly id: string;
  readonly title: string;
  /** The label of a search box, if the panel wants one. */
  readonly search?: string;
  /** A figure on the overview page; undefined while the feature is unused. */
  tile?(api: ApiCaller): Promise<Figures['figures'][number] | undefined>;
  /** Called every few seconds while the panel is open. What it throws is shown with its next step. */
  load(request: PanelRequest): Promise<readonly Block[]>;
}
