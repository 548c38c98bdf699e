/** The changes that take a node out of service. */
import { forgetRemedy } from '#agent/platform/health/common-remedies.ts';
import * as z from 'zod';
import {
  consequencesOf,
  dependantWarnings,
  findMember,
  effectsOf,
  type NodeEffects,
} from '#agent/features/cluster/changes/public/node-plan.ts';
import { holdingsOn, wouldLeave } from '#agent/features/cluster/members/public/holdings.ts';
import { defineChange, type Outcome, type Plan } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { type Consequence, subjectOf, mergedConsequences } from '#agent/platform/health/consequence.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { advise } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { awaitDrain, awaitStart, drainOutcome, type DrainView, watchRetirement } from './follow-drain.ts';
import { marking, planMarking } from './remote-marking.ts';
import { refusalForData, retirement, retirementResult } from './retirement.ts';

/** The kinds of things of which a remote device keeps none. */
const HANDED_OVER = ['standby', 'objects', 'relay', 'role'];

export const drainNode = defineChange({
  name: 'tasks.drain',
  summary: 'Take a node out of service, or return it to service.',
  method: 'drain',
  input: z.strictObject({
    node: nodeReference,
    isOver: z.boolean().default(false).describe('return it to service'),
    waits: z.boolean().default(false).describe('until it is safe to unplug'),
  }),
  async plan({ node: reference, isOver }, { api }): Promise<Plan<NodeView>> {
    const node = await findMember(api, reference);
    const isInService = node.capabilities?.drain === undefined;
    if (isInService && !isOver) requireOnline(node);
    const needsRequest = !node.self && isInService !== isOver;
    const order = { kind: 'act', operation: isOver ? 'undrain' : 'drain', targets: [node.aid] } as const;
    const approval = needsRequest ? await api.call('approvals.preview', order) : undefined;
    if (isOver) return { steps: [`return ${node.name} to service`], approval, resolved: node };
    const consequences = await consequencesOf(api, node, 'drain');
    const moving = consequences.flatMap(({ impact, name }) => (impact === 'moves' ? [name] : []));
    const holdings = (await holdingsOn(api, node)).filter(
      ({ kind, name, blocks }) => !(blocks && ['service', 'volume'].includes(kind) && moving.includes(name)),
    );
    return {
      steps: [
        `stop scheduling on ${node.name}, wait for its running tasks, copy results that only it has, move its stored data, and hand over its vote`,
        ...stepsForHoldings(holdings, node.name),
      ],
      consequences,
      approval,
      resolved: node,
    };
  },
  async run(node, context): Promise<Outcome<DrainView>> {
    const { api, input, callApproved } = context;
    const { aid, name, fingerprint } = node;
    const isInService = (await api.call('drain-view', { node: aid })).stage === 'in-service';
    if (input.isOver) {
      if (!isInService) await callApproved('drain', { node: aid, isOver: true });
      const message = isInService ? `nothing to do: ${name} is in service.` : `${name} is back in service.`;
      return { message, result: { aid, name, fingerprint, stage: 'in-service', account: null } };
    }
    if (isInService) {
      await callApproved('drain', { node: aid, isOver: false });
      await awaitStart(api, node);
    }
    const view = input.waits ? await awaitDrain(node, context) : await api.call('drain-view', { node: aid });
    return drainOutcome(api, node, view);
  },
});

export const retireNode = defineChange({
  name: 'tasks.retire',
  summary: 'Drain a node, and remove it from the mesh. Refused if it has data that cannot move.',
  method: 'drain',
  input: z.strictObject({ node: nodeReference }),
  async plan({ node: reference }, { api }) {
    const node = await findMember(api, reference);
    const { aid, name } = node;
    if (node.self)
      throw new Fault(ERROR_CODE.invalidCommandLine, 'a node cannot retire itself', {
        next: 'Run this on another node.',
      });
    requireOnline(node);
    const holdings = await holdingsOn(api, node);
    const staying = holdings.filter(({ folder }) => folder !== undefined);
    const refusal = refusalForData({ node: aid, name }, staying);
    if (refusal !== undefined) throw refusal;
    const { consequences, warnings } = withWaits(await effectsAfterDrain(api, node), holdings);
    const announced = consequences.filter(({ impact }) => impact === 'loses').map(subjectOf);
    return {
      steps: [`move the services, data and vote of ${name} to other nodes, and remove it from the mesh for good`],
      consequences,
      warnings,
      approval: await api.call('approvals.preview', { kind: 'act', operation: 'drain', targets: [aid] }),
      resolved: { ...node, announced },
    };
  },
  async run({ announced, ...node }, context) {
    const { aid, name } = node;
    // The operation accepts this loss only after the drain has confirmed the copies of stored files.
    const acceptLosses = [`objects:store@${aid}`];
    const running = context.operate(retirement, { node: aid, name, announced }, { acceptLosses });
    const result = await Promise.race([running, watchRetirement(node, context).then(() => running)]);
    if (!retirementResult.parse(result).isRetired)
      throw new Fault(ERROR_CODE.approvalNotGranted, `${name} was returned to service during the drain`);
    return {
      message: `${name} is no longer a member, and is safe to unplug. Its disks were not erased.`,
      result: { ...node, voter: false, leader: false },
    };
  },
});

export const markRemote = defineChange({
  name: 'tasks.mark-remote',
  summary: 'Make a member a remote device, or a remote device an ordinary member.',
  method: 'members.set-remote',
  input: z.strictObject({ node: nodeReference, remote: z.boolean().default(true) }),
  async plan({ node: reference, remote }, { api }) {
    const node = await findMember(api, reference);
    if (node.self)
      throw new Fault(ERROR_CODE.invalidCommandLine, 'a node cannot change its own mark', {
        next: 'Run this on another node.',
      });
    const isChange = isRemote(node) !== remote;
    const handOver = isChange && remote ? await planMarking(api, node) : undefined;
    const { consequences, dependants } = await api.call('status.difference', { nodes: [{ node: node.aid, remote }] });
    const resolved = { node, isChange, handOver, dependants };
    const warnings = dependantWarnings(dependants);
    if (handOver !== undefined) {
      // It keeps its own apps, and hands over everything else as in a drain.
      const drained = (await consequencesOf(api, node, 'drain')).filter(({ kind }) => HANDED_OVER.includes(kind));
      return {
        steps: [handOver.what],
        consequences: mergedConsequences([...consequences, ...drained]),
        warnings,
        resolved,
      };
    }
    if (!isChange) return { steps: [], warnings, resolved };
    await api.call('members.set-remote', { node: node.aid, remote, dryRun: true });
    return {
      steps: [`make ${node.name} an ordinary member, which can get the mesh's keys and data`],
      warnings: [`Do this only if ${node.name} is back with you. It may also become a voter.`],
      resolved,
    };
  },
  async run({ node, isChange, handOver, dependants }, { input: { remote }, operate, callApproved }) {
    if (remote && handOver !== undefined)
      await operate(marking, handOver.input, { acceptLosses: handOver.acceptLosses });
    if (!remote && isChange) await callApproved('members.set-remote', { node: node.aid, remote });
    return {
      message: `${node.name} is ${remote ? 'a remote device' : 'an ordinary member'}.`,
      result: { node: node.name, remote, dependants: dependants.map(({ what, ends, next }) => ({ what, ends, next })) },
    };
  },
});

/**
 * Returns the consequences of retiring a node: those of its removal, without the losses that the drain prevents. The
 * drain first moves data that has no other copy, and the retirement stops if it cannot.
 */
async function effectsAfterDrain(api: ApiCaller, node: NodeView): Promise<NodeEffects> {
  const [ofDrain, ofRemoval] = await Promise.all([
    consequencesOf(api, node, 'drain'),
    effectsOf(api, [{ node: node.aid, change: 'remove' }]),
  ]);
  const consequences = ofRemoval.consequences.flatMap((each) => {
    const moved = ofDrain.find(
      ({ kind, name, impact }) => kind === each.kind && name === each.name && impact === 'moves',
    );
    return moved ?? (each.loss === undefined || each.impact === 'unknown' ? each : []);
  });
  return { ...ofRemoval, consequences };
}

/** A retirement does not end what blocks its drain. It waits for the owner, so the plan says that instead. */
function withWaits({ consequences, warnings }: NodeEffects, holdings: readonly Holding[]): NodeEffects {
  const stuck = holdings.filter(({ blocks, isStuck }) => blocks && isStuck === true);
  const isAwaited = ({ kind, name }: Consequence): boolean =>
    kind === 'app' && stuck.some((each) => each.kind === 'service' && each.name === name);
  const waits = stuck.map(({ text, next = '' }) => `The retirement waits until you act: ${text}. ${next}`.trim());
  return { consequences: consequences.filter((each) => !isAwaited(each)), warnings: [...waits, ...warnings] };
}

function stepsForHoldings(holdings: readonly Holding[], node: string): readonly string[] {
  const running = holdings.filter(({ kind, folder }) => kind !== 'task' && kind !== 'objects' && folder === undefined);
  return [
    ...running.map(({ kind, name, blocks }) =>
      blocks
        ? `wait for ${kind === 'volume' ? 'the volumes of' : kind} ${name}`
        : `leave ${kind} ${name} on ${node}, because it cannot move`,
    ),
    ...wouldLeave(holdings, node),
  ];
}

function requireOnline(node: NodeView): void {
  if (!node.self && node.liveness !== 'up')
    throw new Fault(ERROR_CODE.noLinkToPeer, `${node.name} cannot be reached: only an online node can be drained`, {
      ...advise`If it is permanently gone, run ${forgetRemedy(node.name)}.`,
    });
}
