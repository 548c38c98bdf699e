/** A problem's next step as data. The terminal prints its command, and the web page calls its method. */
import type { Api, InputOf } from '../contract/contract.ts';

/**
 * What a remedy does. `dismisses` only clears the problem's report. `discards` may give up a node, a definition or
 * data.
 */
export const REMEDY_EFFECTS = ['reads', 'repairs', 'dismisses', 'discards'] as const;
/**
 * The roles that a remedy can require: those of API methods, and `admin-key`, for which access to a node's socket is
 * not enough.
 */
export const REMEDY_ROLES = ['viewer', 'user', 'admin', 'admin-key', 'local'] as const;

export interface Remedy {
  /** The complete command line, without placeholders. */
  readonly command: string;
  /** The API method that does the same as the command, or null if there is none. */
  readonly method: string | null;
  readonly input: Readonly<Record<string, unknown>>;
  readonly effect: (typeof REMEDY_EFFECTS)[number];
  readonly role: (typeof REMEDY_ROLES)[number];
  /** The name of the node on which the remedy must run, or null for any node. */
  readonly node: string | null;
  /** Names of the nodes that the owner must first switch off, or know to be lost. */
  readonly assumesOff: readonly string[];
}

export interface Advice {
  readonly next: string;
  /** The commands that `next` names, in the same order. Those that keep the most data come first. */
  readonly remedies?: readonly Remedy[] | undefined;
}

/**
 * Creates a remedy for the command `robonet WORDS`. By default it runs on any node, and needs the role `admin` unless
 * it only reads.
 */
export function remedy<Method extends keyof Api>(
  effect: Remedy['effect'],
  words: string,
  call: readonly [method: Method, input: InputOf<Api[Method]>] | null,
  options: Partial<Pick<Remedy, 'role' | 'node' | 'assumesOff'>> = {},
): Remedy {
  return {
    command: `robonet ${words}`,
    method: call?.[0] ?? null,
    input: (call?.[1] ?? {}) as Remedy['input'],
    effect,
    role: effect === 'reads' ? 'viewer' : 'admin',
    node: null,
    assumesOff: [],
    ...options,
  };
}

/** A template tag that makes the text and the data from one source: advise`Run ${restart}.` */
export function advise(texts: TemplateStringsArray, ...parts: readonly (Advice | Remedy | string)[]): Advice {
  const pieces = parts.map(adviceOf);
  return {
    next: texts.map((text, index) => text + (pieces[index]?.next ?? '')).join(''),
    remedies: pieces.flatMap(({ remedies = [] }) => remedies),
  };
}

function adviceOf(part: Advice | Remedy | string): Advice {
  if (typeof part === 'string') return { next: part };
  if ('next' in part) return part;
  return { next: `\`${part.command}\`${part.node === null ? '' : ` on ${part.node}`}`, remedies: [part] };
}
