/** Determines whether a call has returned a secret. Pure. */
import type { RevealRule } from '../contract/effects.ts';

type Fields = Readonly<Record<string, unknown>>;

export function hasRevealed({ when, field }: RevealRule, input: Fields, output: unknown): boolean {
  if (output === null || (when !== undefined && input[when] !== true)) return false;
  return field === undefined || (output as Fields)[field] !== null;
}
