/**
 * A `for_each` over a long list runs in batches. The results of a finished batch move to the object store, so that the
 * run keeps few records. Pure.
 */
import type { StepRecord } from './records.ts';

/** The part of an item's record that is kept once its batch has finished. */
export type ItemResult = Pick<StepRecord, 'state' | 'output' | 'outputDropped' | 'digest'>;

export function resultOf({ state, output, outputDropped, digest }: StepRecord): ItemResult {
  return { state, output, outputDropped, digest };
}

export function failureNote(failed: number, items: number, firstError: string | null): string {
  return `${String(failed)} of ${String(items)} items failed: ${firstError ?? ''}`;
}
