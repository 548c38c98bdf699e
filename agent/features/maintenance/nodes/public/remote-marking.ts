/**
 * The operation that makes a member a remote device. A drain first moves the work and data that it holds for other
 * nodes, and then it is marked as remote.
 */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { errors } from '#agent/features/cluster/members/public/errors.ts';
import { markWrites } from '#agent/features/cluster/members/public/remote-mark.ts';
import { identity } from '#agent/features/cluster/members/public/removal.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { nodeLock, type OperationKind } from '#agent/platform/contract/operation.ts';
import { SETTLE_MS } from '#agent/platform/operations/rules.ts';
import { describeOnlyCopies, lossOf } from '#agent/platform/workloads/holdings.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { DAY } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Write } from '#mesh/store/types.ts';

/** The operation's input. `drains` is false for an offline node, which cannot be drained. */
const input = z.object({ node: identity, name: z.string().max(100), drains: z.boolean() });
export type Marking = z.output<typeof input>;

/**
 * Returns the parts of a write that must match the approved marking. They include whether it expires, because a mark
 * that expired would make the node an ordinary member again.
 */
function essenceOf(write: Write<unknown>): readonly unknown[] {
  const expires = write.kind === 'put' && ((write.lease ?? 0) !== 0 || write.ttlMs !== undefined);
  return [write.kind, 'key' in write && write.key, expires];
}

export const marking: OperationKind<Marking> = {
  name: 'tasks.make-remote',
  input,
  needsAdmin: true,
  touches: ({ name }) => [
    { kind: 'admin', action: `move the work and data of ${name} away, to make it a remote device` },
  ],
  // A drain waits for tasks, and copies stored files.
  patienceMs: DAY,
  settleMs: SETTLE_MS,
  title: ({ name }) => `making ${name} a remote device`,
  locks: ({ node }) => [nodeLock(node)],
  avoids: ({ node }) => node,
  permits: ({ node }, { method, input: given }) =>
    given['node'] === node &&
    (method === 'members.set-remote' ? given['remote'] === true : ['drain', 'remove-voter'].includes(method)),
  approves: ({ node }, { writes }) => isDeepStrictEqual(writes.map(essenceOf), markWrites(node, true).map(essenceOf)),
};

export interface MarkingPlan {
  readonly input: Marking;
  readonly acceptLosses: readonly string[];
  /** The plan as a phrase that can follow "about to". */
  readonly what: string;
}

/** Plans how to make a member a remote device. Throws if the mesh would lose data or its last voter. */
export async function planMarking(api: ApiCaller, { aid: node, name, liveness }: NodeView): Promise<MarkingPlan> {
  const drains = liveness === 'up';
  const { nodes } = await api.call('status', {});
  if (!nodes.some((other) => other.aid !== node && other.liveness === 'up' && other.access?.rights.work === true))
    throw new Fault(errors.cannotBeRemoteDevice, `no other verified member is online to take over from ${name}`, {
      next: 'Start or add a node at the main site first.',
    });
  await api.call('members.set-remote', { node, remote: true, dryRun: true }).catch((error: unknown) => {
    // A refusal because the node is a voter is ignored: the operation removes its vote first.
    if (!isFault(error, ERROR_CODE.membershipChangeImpossible)) throw error;
  });
  const { losses } = await api.call('approvals.losses', {
    method: 'members.set-remote',
    input: { node, remote: true },
  });
  const { holdings } = await api.call('members.holdings', { node });
  const immovable = holdings.filter(({ folder }) => folder !== undefined).map((each) => lossOf(each, node).id);
  const staying = losses.filter(({ id }) => !drains || immovable.includes(id));
  if (staying.length > 0)
    throw new Fault(errors.nodeHasOnlyCopies, describeOnlyCopies(name, staying), {
      next: drains
        ? advise`To keep an app there, name only ${name} in its \`on\`. ${inTerminal('To move it, run `robonet node prepare NODE` for another node.')}`
        : `Bring ${name} online, so that it can hand that over.`,
    });
  return {
    input: { node, name, drains },
    // This loss is accepted because the drain itself confirms that every stored file has been copied.
    acceptLosses: drains ? [`objects:store@${node}`] : [],
    what: drains
      ? `move the vote of ${name}, and all but its own apps and data, to other nodes, and make it a remote device`
      : `make ${name} a remote device; it is offline, and keeps what it holds until it reconnects`,
  };
}
