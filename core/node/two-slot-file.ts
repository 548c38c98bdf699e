/**
 * A small value in two files, used for the incarnation. Each write goes to the older slot and is synced, so a power cut leaves either the old or the new value.
 */
import * as fs from 'node:fs';
import { SLOT_BYTES_MAX } from '#core/journal/limits.ts';
import type { Checksum } from '#core/journal/record.ts';
import { encodeSlot, selectSlot, type SlotName } from '#core/journal/two-slot.ts';
import { type DiskCalls, readWholeFile, replaceFile } from './disk.ts';

/** The size limit of a slot's file: the largest value, plus space for the slot header. */
const SLOT_FILE_BYTES_MAX = SLOT_BYTES_MAX + 64;

export interface TwoSlotFile {
  /** The current value: the last one written, or the newest intact one found on opening. Undefined if there is none. */
  readonly value: Uint8Array | undefined;
  /**
   * The slots that were found damaged on opening. If there are some and `value` is undefined, the stored value has been
   * lost.
   */
  readonly damaged: readonly SlotName[];
  /** Durably replace the value. */
  write(payload: Uint8Array): void;
}

/** Open `<path>.a` and `<path>.b`. */
export function openTwoSlot(path: string, checksum: Checksum, calls: DiskCalls = fs): TwoSlotFile {
  const names: Readonly<Record<SlotName, string>> = { a: `${path}.a`, b: `${path}.b` };
  const selection = selectSlot(
    checksum,
    readWholeFile(names.a, SLOT_FILE_BYTES_MAX, calls),
    readWholeFile(names.b, SLOT_FILE_BYTES_MAX, calls),
  );
  let { next } = selection;
  let value = selection.current?.payload;
  return {
    get value() {
      return value;
    },
    damaged: selection.damaged,
    write(payload) {
      replaceFile(names[next.slot], encodeSlot(checksum, next.generation, payload), undefined, calls);
      value = payload.slice();
      next = { slot: next.slot === 'a' ? 'b' : 'a', generation: next.generation + 1 };
    },
  };
}
