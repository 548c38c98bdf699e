/** The state of the file store as the answer to a question, and the words with which people ask about it. */
import { counted, listOf } from '#agent/platform/contract/answers.ts';
import type { Answer } from '#agent/platform/contract/vocabulary.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { refusalOfWrites, repairState, STATE_WORDS as DISK_WORDS, type StoreStatus, summary } from './wording.ts';

export const STORE =
  'store, object store, stored, mesh storage, object storage, shared storage, file store, file storage, distributed storage, cluster storage, storage pool, data store';
export const DATA = 'data, file, object, document, stuff, photo, picture, paper, family photos, videos';

export function statusAnswer(status: StoreStatus): Answer {
  const refusal = refusalOfWrites(status);
  const disks = status.nodes
    .filter(({ state }) => state !== 'ok')
    .map(({ name, state }) => `${name} (${DISK_WORDS[state]})`);
  return {
    text: [
      `The store has ${summary(status)}.`,
      ...(refusal === undefined ? [] : [`New writes are ${refusal}.`]),
      ...(disks.length === 0 ? [] : [`Disks that are not ok: ${listOf(disks)}.`]),
      ...(status.settled ? [] : [`Repair: ${repairState(status)}.`]),
      ...(status.conflicts === 0 ? [] : [`It has ${counted(status.conflicts, 'conflict')}.`]),
    ].join(' '),
    rows: status.nodes.map(({ name, state, usedBytes, freeBytes }) => ({
      node: name,
      state: DISK_WORDS[state],
      used: formatBytes(usedBytes),
      free: formatBytes(freeBytes),
    })),
  };
}
