/** What the server sends to the browser. */
import type {
  ActionLook,
  ActionResult,
  Block,
  Graph,
  Link,
  Notice,
  Table,
  Tone,
} from '#agent/platform/contract/panel.ts';

export const START_PANEL = 'apps';
export const MORE_PANEL = 'more';
export const ADVANCED_PANEL = 'advanced';
/** The IDs of the panels in the main menu, in order. */
export const MAIN_PANELS: readonly string[] = [START_PANEL, 'files', 'backups', 'nodes', MORE_PANEL];
/** The panels whose text is sent unchanged: what a person approves, wrote or searches for must never be reworded. */
export const VERBATIM_PANELS: readonly string[] = ['approvals', 'logs', 'tasks', 'files', 'app-files'];

/** An action without its method and input, which stay on the server. */
export interface Button extends ActionLook {
  readonly id: string;
  readonly hasForm: boolean;
  readonly hasPreview: boolean;
  /** The IDs of a table's selected rows, separated by commas. The browser sets this. */
  readonly selected?: string;
}

/** The challenge that a paired browser signs to sign in to one node. */
export interface Challenge {
  readonly text: string;
  /** The ID of the issuing node, for which the browser also signs a session token. */
  readonly node: string;
  readonly expiresAt: number;
}

export const loginMessage = (challenge: string): string => `robonet-page-login\0${challenge}`;

export interface Hello {
  /** The challenge to sign. Null from `robonet ui`, which uses a token instead. */
  readonly challenge: Challenge | null;
  /** True while the mesh's first admin has not signed in. */
  readonly awaitsAdmin?: boolean | undefined;
  /** The nodes, with their host names or addresses, to which the page fails over if this node fails. */
  readonly otherNodes?: readonly { readonly node: string; readonly hosts: readonly string[] }[] | undefined;
}

/** The state of an action that is still running, which the browser polls by its `job` ID. */
export interface Pending {
  readonly job: string;
  readonly progress: string;
  /** A message that the browser must sign for the action to continue, in base64url. */
  readonly sign?: string | undefined;
}

export interface MapNode {
  readonly name: string;
  readonly state: string;
  readonly tone: Tone;
  readonly role: 'leader' | 'voter' | 'member' | 'mesh';
  /** The state of the connection from the serving node to this node. The serving node itself has `self`. */
  readonly link: 'self' | 'open' | 'failing' | 'none';
  readonly rttMs: number | null;
}

export interface MeshMap {
  readonly kind: 'map';
  readonly nodes: readonly MapNode[];
}

export interface ChecklistProgress {
  readonly kind: 'checklist';
  readonly done: number;
  readonly total: number;
}

export type Message = Pick<Notice<Button>, 'tone' | 'text' | 'next' | 'inTerminal' | 'actions' | 'link'>;

export type PageBlock<Action = Button> = Block<Action> | MeshMap | ChecklistProgress;

export interface Route extends Link {
  readonly sinceMs?: number | undefined;
  readonly timeZone?: string | undefined;
  /** Whether the page was opened at a node's IP address. The browser then stores its key under that address. */
  readonly isByAddress?: boolean | undefined;
}

export interface Page {
  readonly mesh: string;
  /** The name of the node that served this page's data. */
  readonly via: string;
  readonly operator: string;
  readonly panels: readonly {
    readonly id: string;
    readonly title: string;
    readonly summary?: string | undefined;
    readonly badge: number;
    readonly parent?: string | undefined;
    readonly search?: string | undefined;
  }[];
  /** The mesh's present problems. A problem's ID stays the same for as long as the problem lasts. */
  readonly problems: readonly { readonly id: string; readonly text: string }[];
  readonly blocks: readonly PageBlock[];
}

export interface Outcome extends Omit<ActionResult, 'download'> {
  /** The URL of a file that the browser is to download. */
  readonly url?: string | undefined;
  readonly table?: Table<Button> | undefined;
}

export type Plan =
  | {
      readonly kind: 'plan';
      readonly id: string;
      readonly summary: string;
      readonly losses?: readonly string[];
      /** False for a question, which the browser runs at once. */
      readonly changes: boolean;
      readonly graph?: Graph;
    }
  | { readonly kind: 'unclear'; readonly message: string; readonly choices: readonly string[]; readonly link?: Link };

export interface Failure {
  readonly error: Pick<Message, 'inTerminal' | 'actions' | 'link'> & {
    readonly message: string;
    readonly next: string;
    /** What has happened despite the failure, such as that an update was undone. */
    readonly effect?: string;
    readonly changedNothing?: boolean;
  };
}
