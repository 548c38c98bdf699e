/**
 * A move to another disk as an operation. The operation is local, because the node stops its apps and its file store
 * for the move.
 */
import * as z from 'zod';
import type { Next, OperationKind } from '#agent/platform/contract/operation.ts';
import type { DiskMove } from '#agent/platform/state/data-disk.ts';
import { DAY } from '#core/time/time.ts';

const input = z.object({ node: z.string(), name: z.string(), move: z.string(), to: z.string() });
export type MoveInput = z.output<typeof input>;

/**
 * The operation that moves a node's data. It only carries out the move that this node has stored, after `disks.use` or
 * `objects.move` has checked the caller.
 */
export const diskMove: OperationKind<MoveInput> = {
  name: 'disks.move',
  input,
  needsAdmin: true,
  isLocal: true,
  reportsItself: true,
  patienceMs: 14 * DAY,
  title: ({ name, to }) => `moving the data of ${name} to ${to}`,
  locks: ({ node }) => [`disk ${node}`],
  runsOn: ({ node }) => node,
  permits: () => false,
};

export interface Observed {
  readonly move: DiskMove | null;
  /** The description of a disk that the next step needs and that is missing, if any. */
  readonly missingDisk: string | undefined;
}

export type MoveStep = 'copy' | 'clean';

export function nextStep({ move: id, to }: MoveInput, { move, missingDisk }: Observed): Next<MoveStep> {
  if (move?.id !== id) return { kind: 'done' };
  if (missingDisk !== undefined) return { kind: 'wait', text: missingDisk, isBlocked: true };
  if (move.vacated === undefined) return { kind: 'step', step: 'copy', text: `copying to ${to}` };
  return { kind: 'step', step: 'clean', text: 'deleting the old copy' };
}
