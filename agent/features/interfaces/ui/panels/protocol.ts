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
/** The main menu. */
export const MAIN_PANELS: readonly string[] = [START_PANEL, 'files', 'backups', 'nodes', MORE_PANEL];

/** An action without its method and input, which stay on the server. */
export interface Button extends ActionLook {
  readonly id: string;
  readonly hasForm: boolean;
  readonly hasPreview: boolean;
  /** The browser adds the ids of a table's selected rows. */
  readonly selected?: string;
}

/** What a device signs to use one node. */
export interface Challenge {
  readonly text: string;
  /** For its session token. */
  readonly node: string;
  readonly expiresAt: number;
}

export const loginMessage = (challenge: string): string => `robonet-page-login\0${challenge}`;

export interface Hello {
  /** Null from `robonet ui`, which takes a token. */
  readonly challenge: Challenge | null;
  /** The mesh's first admin has not signed in yet. */
  readonly awaitsAdmin?: boolean | undefined;
  /** Where the page goes on if this node fails. */
  readonly otherNodes?: readonly { readonly node: string; readonly hosts: readonly string[] }[] | undefined;
}

/** An action that has not ended. */
export interface Pending {
  readonly job: string;
  readonly progress: string;
  /** A message to sign, in base64url. */
  readonly sign?: string | undefined;
}

export interface MapNode {
  readonly name: string;
  readonly state: string;
  readonly tone: Tone;
  readonly role: 'leader' | 'voter' | 'member' | 'mesh';
  /** From the node that answers, which has `self`. */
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

export type Message = Pick<Notice, 'tone' | 'text' | 'next'>;

export type PageBlock<Action = Button> = Block<Action> | MeshMap | ChecklistProgress;

export interface Route extends Link {
  readonly sinceMs?: number | undefined;
  readonly timeZone?: string | undefined;
  /** The page was opened at a node's IP address, under which the browser keeps its key. */
  readonly isByAddress?: boolean | undefined;
}

export interface Page {
  readonly mesh: string;
  /** The node that answers. */
  readonly via: string;
  readonly operator: string;
  readonly panels: readonly {
    readonly id: string;
    readonly title: string;
    readonly badge: number;
    readonly parent?: string | undefined;
    readonly search?: string | undefined;
  }[];
  /** An id stays the same while its problem lasts. */
  readonly problems: readonly { readonly id: string; readonly text: string }[];
  readonly blocks: readonly PageBlock[];
}

export interface Outcome extends Omit<ActionResult, 'download'> {
  /** Of a file to download. */
  readonly url?: string | undefined;
  readonly table?: Table<Button> | undefined;
}

export type Plan =
  | {
      readonly kind: 'plan';
      readonly id: string;
      readonly summary: string;
      readonly changes: boolean;
      readonly graph?: Graph;
    }
  | { readonly kind: 'unclear'; readonly message: string; readonly choices: readonly string[]; readonly link?: Link };

export interface Failure {
  readonly error: { readonly message: string; readonly next: string };
}
