/** Builds the next steps of problems and faults, as text and as data (docs/internals/health.md#remedies). */
import { mentionOf, type Remedy, type RemedyPage } from '#core/errors/remedy.ts';
import type { Api, InputOf } from '../contract/contract.ts';

export type { Remedy };

/** A next step. Spread it into a problem, a declared error or the particulars of a `Fault`. */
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
  options: Partial<Pick<Remedy, 'role' | 'node' | 'assumesOff' | 'page'>> = {},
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

/** Creates a remedy for a command that only reads, or that asks for choices, and whose counterpart is a page. */
export function pageRemedy(words: string, page: RemedyPage): Remedy {
  return remedy('reads', words, null, { page });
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
  return { next: mentionOf(part), remedies: [part] };
}
