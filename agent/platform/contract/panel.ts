/** A feature's part of the web page, as data. It may run on an operator's laptop, so it uses only the API. */
import type { Remedy } from '#core/errors/remedy.ts';
import type { Signer } from '#mesh/driver/operator/signer.ts';
import type { Api, ApiCaller, CallOptions, InputOf, OutputOf, StreamingMethod } from './contract.ts';
import type { Call, OperateOptions, OperationKind } from './operation.ts';

export type Tone = 'good' | 'warning' | 'critical' | 'active' | 'muted';

/** Opens a panel, with `item` passed to its `load`. `{ panel: 'nodes', item: NODE_NAME }` opens a node. */
export interface Link {
  readonly panel: string;
  readonly item?: string | undefined;
  readonly query?: string | undefined;
  /** One of the page's `Sections`. Undefined for the first. */
  readonly section?: string | undefined;
}

export interface LabelledLink extends Link {
  readonly label: string;
  /** The link leads to a change, and is shown only to those who may call this method. */
  readonly method?: keyof Api;
}

/** `time` is Unix milliseconds, shown as "3 min ago"; `date` as "today 07:14". `percent` is 0 to 100, shown as a bar. */
export type Unit = 'bytes' | 'bytes/s' | 'percent' | 'ms' | 'time' | 'date' | 'celsius' | 'watts' | 'volts' | 'count';

/** The changed lines of a file. Each line begins with `+`, `-` or a space, as in a unified diff, or is `…`. */
export interface Difference {
  readonly file: string;
  readonly lines: readonly string[];
}

/**
 * A value shown on the page, always as text and never as HTML. A tone draws a status dot. Only an HTTP or HTTPS `url`
 * becomes a link. Null is shown as a dash.
 */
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
      /** From 0 to 1, drawn as a bar under the text. */
      readonly progress?: number;
    }
  | { readonly value: number | null; readonly unit: Unit };

/**
 * An input field of the dialog that opens before an action runs. Unless the action makes its own input, the
 * field's value is added to the input under `name`.
 */
export interface Field {
  readonly name: string;
  readonly label: string;
  readonly optional?: boolean;
  /** `code` is a file, with line numbers. A `file` is opened or pasted. A `download` offers `value` as the file `label`. A `clock` sends the browser's time, in milliseconds since 1970. A `hidden` field sends its `value` back. */
  readonly kind?: 'code' | 'secret' | 'file' | 'download' | 'clock' | 'hidden';
  /** The values to choose from. The first is preselected unless there is a `value`. */
  readonly choices?: readonly { readonly value: string; readonly label: string }[];
  /** Shown only while the value of the dialog's first field begins with this. */
  readonly shownFor?: string;
  readonly value?: string;
  readonly hint?: string | undefined;
  /** A warning that is shown until the user changes the initial `value`. */
  readonly warning?: string | undefined;
  /** Shown under "More settings". */
  readonly advanced?: boolean;
}

/** The values entered in a dialog, by field name. */
export type Values = Readonly<Record<string, string>>;

export interface FieldError {
  readonly field: string;
  readonly line?: number;
  readonly text: string;
}

/** What an action would do, in sentences. Without steps, or with errors, it cannot be confirmed. */
export interface Preview {
  /** Identifies the previewed plan. The confirmation sends it back. */
  readonly id?: string;
  readonly steps: readonly string[];
  /** True for a dialog that only informs, and has nothing to confirm. */
  readonly isReport?: boolean;
  /** The data that is lost or replaced. These sentences are shown before everything else. */
  readonly losses?: readonly string[];
  readonly warnings?: readonly string[];
  readonly differences?: readonly Difference[];
  readonly errors?: readonly FieldError[];
  /** Text to copy or type. */
  readonly code?: string;
  /** The dark modules of a QR code, by row. */
  readonly qr?: readonly (readonly boolean[])[];
  /** Further lines, shown in a collapsed section. */
  readonly details?: readonly string[];
}

export interface StoredFile {
  readonly name: string;
  readonly version: string;
}

export interface StreamedFile {
  readonly name: string;
  readonly size: number | undefined;
  readonly open: (signal: AbortSignal) => AsyncIterable<Uint8Array>;
}

export interface ActionResult {
  readonly message: string;
  /** The tone of the message. Defaults to `good`. */
  readonly tone?: Tone | undefined;
  /** Text to copy, such as a command. */
  readonly code?: string;
  /** The page to open next. */
  readonly link?: Link;
  readonly download?: StoredFile | StreamedFile;
  /** Set if the plan has changed since it was shown. The dialog opens again with it. */
  readonly newPlan?: Preview;
}

export interface ActionContext {
  /** An API client whose streams, unlike a panel's, continue when the browser disconnects. */
  readonly api: ApiCaller<CallOptions & { readonly timeoutMs?: number }>;
  readonly values: Values;
  readonly plan: string | undefined;
  readonly progress: (text: string) => void;
  /** Signs the request that `origin` has returned, and throws unless it is done in time. */
  readonly approved: (request: string, origin: Call) => Promise<void>;
  /** Signs an operation once, and shows its progress. Returns its result, or throws the fault that stopped it. */
  readonly operate: <Input>(kind: OperationKind<Input>, input: Input, options?: OperateOptions) => Promise<unknown>;
  /** Returns the user's signer, or undefined unless the user is an admin whose key is available. */
  readonly signer: () => Promise<Signer | undefined>;
}

/** The display properties of an action, which are sent to the browser. */
export interface ActionLook {
  readonly label: string;
  /** A question to confirm first, such as "Stop web on all nodes?". */
  readonly confirm?: string | undefined;
  /** The label of the confirming button, if it is not `label`. */
  readonly submit?: string | undefined;
  readonly fields?: readonly Field[] | undefined;
  readonly danger?: boolean | undefined;
  readonly primary?: boolean | undefined;
  /** The ID of a node that cannot run the action. If it serves the page, the browser first switches to another node. */
  readonly avoidedNode?: string | undefined;
}

export interface ActionSteps {
  /** Loads the fields when the dialog opens. */
  readonly form?: () => Promise<readonly Field[]>;
  readonly preview?: (values: Values) => Promise<Preview>;
  /** Runs the button's change. Only `changeAction` sets it. */
  readonly run?: ChangeRun;
  /** Replaces the call, for a button that only opens a page or starts a download. `method` decides who gets it. */
  readonly opens?: (values: Values) => ActionResult & ({ readonly link: Link } | { readonly download: object });
}

declare const ofChange: unique symbol;
export type ChangeRun = ((context: ActionContext) => Promise<ActionResult>) & { readonly [ofChange]: true };

type ResultOf<Name extends keyof Api> = Name extends StreamingMethod ? OutputOf<Api[Name]>[] : OutputOf<Api[Name]>;

interface ActionCall<Name extends keyof Api> {
  readonly method: Name;
  readonly input: Partial<InputOf<Api[Name]>>;
  /** Makes the call's input from the dialog's values. It throws for a wrong value. */
  inputOf?(values: Values): InputOf<Api[Name]>;
  /** Set for a streaming method, whose items are collected. */
  readonly isStream?: true;
  /** The message after the call has succeeded. */
  readonly done?: string;
  /** Words the call's result, in place of `done`. */
  describe?(result: ResultOf<Name>, values: Values): ActionResult | Promise<ActionResult>;
  /** A sentence that is added if the call's request is refused or still waits. */
  readonly unlessDone?: string;
}

/**
 * A button that runs a change, or calls one API method with the operator's rights. If the result has a `request`, it is
 * signed and awaited as in a command. The label, method and input identify it, so they must not change between loads.
 */
export type Action<Method extends keyof Api = keyof Api> = ActionLook &
  ActionSteps &
  { [Name in Method]: ActionCall<Name> }[Method];

export interface Figures {
  readonly kind: 'figures';
  readonly figures: readonly { readonly label: string; readonly value: Cell; readonly note?: string | undefined }[];
}

export interface Row<Button = Action> {
  readonly cells: readonly Cell[];
  /** An id that makes the row selectable for the table's actions. It must not contain a comma. */
  readonly id?: string;
  /** The row's labels. The page offers a filter for each label. */
  readonly labels?: readonly string[];
  readonly actions?: readonly Button[];
}

/** A table, which the page sorts, filters and paginates. Empty columns are hidden. The first cell names the row. */
export interface Table<Button = Action> {
  readonly kind: 'table';
  readonly title: string;
  readonly columns: readonly string[];
  readonly rows: readonly Row<Button>[];
  /**
   * Actions on the selected rows. Each gets the rows' ids, joined by commas, in the value `selected`, and needs a
   * `preview`.
   */
  readonly actions?: readonly Button[];
  /** The number of rows on a page. Defaults to 25. */
  readonly pageRows?: number;
  /** Shown above the rows, for example to say that they are incomplete. */
  readonly note?: string;
  /** The text shown when there are no rows. It should say how to add one. */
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

/** Pairs of a label and a value. The page hides entries without a value. */
export type Entries = readonly (readonly [label: string, value: Cell])[];

/** The heading of a card or of details, and the link that comes before its buttons. */
export interface Subject {
  readonly title: string;
  /** The app whose icon is shown: an id in a catalogue, or the name of an installed app. */
  readonly icon?: { readonly app: string; readonly isInstalled?: boolean };
  readonly state?: Cell;
  /**
   * The target of the "Open" link. A browser that opened the page by IP address uses `byAddress`, because it may be
   * unable to resolve names.
   */
  readonly open?: { readonly url: string; readonly byAddress?: string | undefined } | undefined;
}

/** Labelled values, with the buttons that concern the whole subject. */
export interface Details<Button = Action> extends Subject {
  readonly kind: 'details';
  readonly entries: Entries;
  readonly actions?: readonly Button[];
}

/** Preformatted text, such as a log. */
export interface Text {
  readonly kind: 'text';
  readonly title: string;
  readonly text: string;
  /** Choices that narrow the text. The panel gets the chosen one as `query`. */
  readonly filters?: readonly string[];
}

export interface Card<Button = Action> extends Subject {
  readonly link: Link;
  readonly note?: string | undefined;
  readonly entries?: Entries;
  readonly actions?: readonly Button[];
}

export interface Cards<Button = Action> {
  readonly kind: 'cards';
  readonly title: string;
  readonly cards: readonly Card<Button>[];
  /** Choices that narrow the list; the panel gets the chosen one as `query`. A list with filters is shown in parts. */
  readonly filters?: readonly string[];
  readonly empty: string;
}

export interface Notice<Button = Action> {
  readonly tone: Tone;
  readonly text: string;
  readonly next: string;
  /** The remedies that `next` and the consequences name. The page calls each by the label of its button or link. */
  readonly remedies?: readonly Remedy[] | undefined;
  /**
   * The passages of `next` and of the consequences that only a terminal can follow. The browser gets their whole
   * sentences here instead of in `next`, and shows them in a collapsed section.
   */
  readonly inTerminal?: readonly string[] | undefined;
  /** What the request in this notice would do. These lines are never collapsed. */
  readonly effects?: readonly string[];
  /** A problem's full text and then its consequences, shown in a collapsed section. */
  readonly consequences?: readonly { readonly text: string; readonly next: string }[];
  /** Further lines, shown in a collapsed section. */
  readonly details?: readonly string[];
  readonly link?: LabelledLink | undefined;
  readonly actions?: readonly Button[];
  /** Names what the notice's buttons act on, for a screen reader. */
  readonly subject?: string;
  /** True if the notice needs no action. All such notices are collapsed into one line. */
  readonly isMinor?: boolean;
}

export interface Notices<Button = Action> {
  readonly kind: 'notices';
  readonly notices: readonly Notice<Button>[];
}

export interface VolumeFolder {
  readonly volume: string;
  readonly prefix: string;
}

/** The buttons and links of a whole page. */
export interface Toolbar<Button = Action> {
  readonly kind: 'toolbar';
  readonly actions?: readonly Button[];
  readonly links?: readonly LabelledLink[];
  /** Offers to upload files under this prefix of the store. */
  readonly upload?: string | undefined;
  /** Offers to upload files into a folder of a volume. `prefix` is empty, or ends with a slash. */
  readonly volumeUpload?: VolumeFolder | undefined;
}

/** The tabs of a page. The blocks after it are the section that the panel got as `section`. */
export interface Sections {
  readonly kind: 'sections';
  readonly sections: readonly { readonly id: string | undefined; readonly label: string }[];
}

export type Block<Button = Action> =
  | Sections
  | Figures
  | Table<Button>
  | Graph
  | Chart
  | Details<Button>
  | Text
  | Cards<Button>
  | Notices<Button>
  | Toolbar<Button>;

export interface PanelRequest {
  /** An API client with the operator's rights. Its streams are cancelled when the browser disconnects. */
  readonly api: ApiCaller;
  /** The item to show, from the `Link` that was followed. Undefined on the panel's main page. */
  readonly item: string | undefined;
  /** The chosen one of the page's `Sections`. Undefined for the first. */
  readonly section?: string | undefined;
  /** The time range to chart. The page offers a choice whenever it shows a chart. */
  readonly sinceMs: number;
  /** The text in the search box, or an empty string if there is none. */
  readonly query: string;
  /** Formats a timestamp in the browser's time zone, such as "today 07:14". */
  readonly formatDate: (at: number) => string;
  readonly timeZone: string;
}

export interface Panel {
  /** The panel's unique id, which is part of the page's URL, such as `services`. */
  readonly id: string;
  readonly title: string;
  /** A sentence on what the panel is about, shown under its title and with its entry under More. */
  readonly summary?: string;
  /** The id of the panel that links to this one. A panel with a parent has no menu entry. */
  readonly parent?: string;
  /** The links to this panel are shown only to those who may call this method. */
  readonly method?: keyof Api;
  /** The label of a search box, if the panel wants one. */
  readonly search?: string;
  /** A figure on the overview page; undefined while the feature is unused. */
  tile?(api: ApiCaller): Promise<Figures['figures'][number] | undefined>;
  /** Returns the panel's part of the set-up checklist. The tone of each entry shows whether its step is done. */
  checklist?(request: PanelRequest): Promise<readonly Block[]>;
  /**
   * Returns the panel's content. Called every few seconds while the panel is open. A thrown error is shown with its
   * next step.
   */
  load(request: PanelRequest): Promise<readonly Block[]>;
}
