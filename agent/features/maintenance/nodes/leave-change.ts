/** This node leaves its mesh. */
import * as z from 'zod';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { planHandOver } from '#agent/features/cluster/voters/public/hand-over.ts';
import { defineChange, type RunContext } from '#agent/platform/changes/change.ts';
import { lossOf } from '#agent/platform/workloads/holdings.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { planDeparture } from '#agent/features/cluster/members/public/departure-plan.ts';
import { type Departure, departure, departureResult } from './public/departure.ts';
import { errors } from '#agent/features/cluster/members/public/errors.ts';
import { holdingsOn } from '#agent/features/cluster/members/public/holdings.ts';
import { ifCopied } from '#agent/features/cluster/members/public/end-membership.ts';

const AFTER_LOST_VOTERS =
  'Next, run `robonet init` on one remaining machine, and `robonet invite` there for each of the others. On those, run `robonet leave --voters-lost`, then `robonet join`.';

type Left = StatusAnswer & { readonly unrecorded?: string | undefined };

export const leaveMesh = defineChange({
  name: 'members.leave',
  summary: 'Let this node leave its mesh.',
  method: 'leave',
  lossError: errors.nodeHasOnlyCopies,
  input: z.strictObject({
    votersLost: z.boolean().default(false).describe('the quorum is lost for good, so hand nothing over'),
    acceptLoss: z.boolean().default(false).describe('go on if volumes fail to move'),
    ifCopied,
  }),
  async plan(input, { api }) {
    const status = await api.call('status', {});
    const { self, mesh } = status;
    const handOver = input.votersLost ? null : planHandOver(status);
    const successor = handOver?.successor;
    const voteChange = successor
      ? ({ kind: 'add-voter', who: successor.aid, witness: false } as const)
      : ({ kind: 'remove-voter', who: self.aid } as const);
    const approval = handOver === null ? undefined : await api.call('approvals.preview', voteChange);
    const hasPeers = status.nodes.length > 1;
    const canHandOver = status.state === 'member' && hasPeers && !input.votersLost;
    const holdings = canHandOver ? await holdingsOn(api, self) : [];
    const movable = holdings.filter(({ movesTo = [] }) => movesTo.length > 0);
    // What will move is no loss, so a confirmation does not accept it.
    const spared = input.acceptLoss ? [] : movable.map((holding) => lossOf(holding, self.aid).id);
    const isInMesh = status.state === 'member' || hasPeers;
    const { acceptance, losses, lossText, lossAdvice, ...effects } = isInMesh
      ? await planDeparture(api, 'leave', self, { ifCopied: input.ifCopied, spared })
      : { acceptance: {} };
    const moves = movable.map(({ name }) => name);
    return {
      steps: [
        ...moves.map((name) => `try to move ${name} with its volumes to a standby`),
        ...(handOver === null ? [] : [`transfer this node's vote to ${successor?.name ?? 'the other voters'}`]),
        mesh === null
          ? 'do nothing: this node belongs to no mesh'
          : `leave the mesh ${mesh.name} and delete its secrets from this machine`,
      ],
      // The last node leaves nobody behind who would depend on it.
      ...(hasPeers && effects),
      losses,
      lossText,
      lossAdvice,
      approval,
      resolved: {
        meshName: mesh?.name ?? '',
        isUnjoined: mesh === null && status.state === 'unjoined',
        canHandOver,
        handedOver: { node: self.aid, moves },
        acceptance,
      },
    };
  },
  async run({ meshName, isUnjoined, canHandOver, handedOver, acceptance }, context) {
    const { api, input } = context;
    if (isUnjoined)
      return { message: 'nothing to do: this node belongs to no mesh.', result: await api.call('status', {}) };
    const status: Left = canHandOver
      ? await handOverAndLeave(handedOver, context)
      : await api.call('leave', { votersLost: input.votersLost, ...acceptance });
    const unrecorded = status.unrecorded === undefined ? [] : [`This node ${status.unrecorded}.`];
    return {
      message: `Left the mesh ${meshName}.`,
      hints: input.votersLost ? [AFTER_LOST_VOTERS] : unrecorded,
      result: status,
    };
  },
});

async function handOverAndLeave(input: Departure, { api, operate }: RunContext<unknown>): Promise<Left> {
  const result = await operate(departure, input).catch(async (error: unknown) => {
    // The agent ends an operator's stream once it has left the mesh, because it then has no operators.
    if (isFault(error, ERROR_CODE.operatorNotPermitted) && (await api.call('status', {})).mesh === null) return {};
    throw error;
  });
  return { ...(await api.call('status', {})), ...departureResult.parse(result) };
}
