/** What the server sends to the browser. */
import type { Block, Field, Graph, Link, Table, Tone } from '#agent/platform/contract/panel.ts';

/** An action without its method and input, which stay on the server. */
export interface Button {
  readonly id: string;
  readonly label: string;
  readonly confirm?: string | undefined;
  readonly fields?: readonly Field[] | undefined;
  readonly danger?: boolean | undefined;
}

export interface MapNode {
  readonly name: string;
  readonly state: string;
  readonly tone: Tone;
  readonly role: 'leader' | 'voter' | 'member';
  /** From the node that answers, which has `self`. */
  readonly link: 'self' | 'open' | 'failing' | 'none';
  readonly rttMs: number | null;
}

export interface MeshMap {
  readonly kind: 'map';
  readonly nodes: readonly MapNode[];
}

export interface Notice {
  readonly tone: Tone;
  readonly text: string;
  readonly next: string;
}

export interface Notices {
  readonly kind: 'notices';
  readonly notices: readonly Notice[];
}

export type PageBlock<Action = Button> = Block<Action> | MeshMap | Notices;

export interface Route extends Link {
  readonly sinceMs?: number | undefined;
  readonly query?: string | undefined;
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
    readonly search?: string | undefined;
  }[];
  readonly blocks: readonly PageBlock[];
}

export interface Outcome {
  readonly message: string;
  readonly table?: Table<Button> | undefined;
}

export type Plan =
  | {
      readonly kind: 'plan';
      readonly id: string;
      readonly summary: string;
      readonly changes: boolean;
      readonly graph: Graph;
    }
  | { readonly kind: 'unclear'; readonly message: string; readonly choices: readonly string[] };

export interface Failure {
  readonly error: { readonly message: string; readonly next: string };
}
