/** Retiring a node: a drain, and then its removal, unless that would leave data behind. */
import * as z from 'zod';
import { identity, permitsRemoval } from '#agent/features/cluster/members/public/removal.ts';
import { nodeLock, type OperationKind } from '#agent/platform/contract/operation.ts';
import { SETTLE_MS } from '#agent/platform/operations/rules.ts';
import { lossOf } from '#agent/platform/workloads/holdings.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { Fault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import { DAY } from '#core/time/time.ts';

const input = z.object({ node: identity, name: z.string().max(100) });
export type Retirement = z.output<typeof input>;

/** The result of a retirement. `isRetired` is false if the node was returned to service meanwhile. */
export const retirementResult = z.object({ isRetired: z.boolean() });

export const retirement: OperationKind<Retirement> = {
  name: 'tasks.retire',
  input,
  needsAdmin: false,
  // A drain waits for tasks, and copies stored files.
  patienceMs: DAY,
  settleMs: SETTLE_MS,
  title: ({ name }) => `retiring ${name}`,
  locks: ({ node }) => [nodeLock(node)],
  avoids: ({ node }) => node,
  permits: (signed, call) =>
    call.method === 'drain'
      ? call.input['node'] === signed.node && call.input['isOver'] === false
      : permitsRemoval(signed, call),
};

/**
 * Returns the error that refuses a retirement because data would stay on the node, or undefined if none would. Its code
 * and exit status must stay as released, so only `losses` matches the error of `node forget`.
 */
export function refusalForData({ node, name }: Retirement, staying: readonly Holding[]): Fault | undefined {
  if (staying.length === 0) return undefined;
  const step = staying.every(({ kind }) => kind === 'snapshot')
    ? `Copy the files that you miss with \`robonet volume get\`, then run \`robonet volume dismiss ${staying.map((each) => each.name).join(' ')}\``
    : 'Let another node take it with `robonet node prepare NODE`, or copy it';
  const texts = staying.map(({ text }) => text).join('; ');
  return new Fault('RN-MESH-072', printable(`${name} has data that cannot move: ${texts}`), {
    effect: 'It is still a member.',
    retry: 'never',
    losses: staying.map((holding) => lossOf(holding, node)),
    next: printable(`${step}. \`robonet node forget ${name}\` leaves it behind.`),
  });
}
