/** What can come of a sentence. */
import type { Graph } from '#agent/features/plans/graph.ts';

export type Reading =
  | { readonly kind: 'graph'; readonly graph: Graph }
  | { readonly kind: 'unknown'; readonly word: string; readonly suggestion: string | null }
  | { readonly kind: 'unclear'; readonly question: string }
  | { readonly kind: 'refused'; readonly word: string; readonly risk: string; readonly question?: string };

/** Something is missing: one question back. */
export function unclear(question: string): Reading {
  return { kind: 'unclear', question };
}
