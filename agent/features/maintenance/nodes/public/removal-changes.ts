/** The changes that end another node's membership. */
import * as z from 'zod';
import { findNode } from '#agent/cli/find-node.ts';
import { closedWords } from '#agent/cli/node-text.ts';
import { findMember } from '#agent/features/cluster/changes/public/node-plan.ts';
import { ADOPTIONS, type Dependant } from '#agent/platform/authority/dependants.ts';
import { defineChange, type RunContext } from '#agent/platform/changes/change.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { isFault } from '#core/errors/fault.ts';
import { planDeparture } from '#agent/features/cluster/members/public/departure-plan.ts';
import { errors } from '#agent/features/cluster/members/public/errors.ts';
import { holdingLine, holdingsOn, wouldLeave } from '#agent/features/cluster/members/public/holdings.ts';
import {
  closeForGood,
  hasVoteToRemove,
  ifCopied,
  removeVoter,
} from '#agent/features/cluster/members/public/end-membership.ts';

export const forgetNode = defineChange({
  name: 'members.forget',
  summary: 'Remove a member that will not come back.',
  method: 'forget',
  lossError: errors.nodeHasOnlyCopies,
  input: z.strictObject({
    node: nodeReference,
    ifCopied,
    adopts: z.boolean().default(false).describe('keep what was set up on it running, with your rights'),
  }),
  async plan(input, { api }) {
    const node = await findMember(api, input.node);
    const { aid, name } = node;
    const { acceptance, adopted, ...departure } = await planDeparture(api, 'forget', node, input);
    const folders = (await holdingsOn(api, node)).filter(({ folder }) => folder !== undefined);
    const kind = hasVoteToRemove(node) ? 'remove-voter' : 'forget';
    return {
      steps: [
        ...adopted.map(({ what }) => `keep ${what} running with your rights, since it was set up on ${name}`),
        `permanently remove ${name} (${node.fingerprint}) from the mesh; its identity cannot rejoin`,
        ...wouldLeave(folders, name),
      ],
      ...departure,
      approval: await api.call('approvals.preview', { kind, who: aid }),
      resolved: { node, acceptance, folders, adopted },
    };
  },
  async run({ node, acceptance, folders, adopted }, context) {
    const skipped = context.input.adopts ? await adopt(adopted, context) : [];
    const forgotten = (await removeVoter(node, undefined, acceptance, context))
      ? { ...node, voter: false, leader: false }
      : (await context.callApproved('forget', { node: node.aid, ...acceptance })).value;
    // A holding's suggested next step works only on a member, so it is left out.
    const left = folders.map(({ next: _next, ...holding }) => holdingLine(holding));
    return {
      message: `${node.name} (${node.fingerprint}) is no longer a member; a reinstalled machine may take its name.`,
      details: left.length === 0 ? [] : ['This data stays on it. Copy what you need before you erase it:', ...left],
      skipped,
      result: { ...forgotten, ...(folders.length > 0 && { leftBehind: folders }) },
    };
  },
});

export const closeNode = defineChange({
  name: 'members.close',
  summary: 'Close the identity of a member that has lost its keys.',
  method: 'close',
  lossError: errors.nodeHasOnlyCopies,
  input: z.strictObject({ node: nodeReference, replacedBy: nodeReference.optional(), ifCopied }),
  async plan(input, { api }) {
    const status = await api.call('status', {});
    const node = findNode(status, input.node);
    const successor = input.replacedBy === undefined ? null : findNode(status, input.replacedBy);
    const { acceptance, adopted: _none, ...departure } = await planDeparture(api, 'close', node, input);
    const replacedBy = successor?.aid ?? null;
    const replacement = successor === null ? '' : `, replaced by ${successor.name} (${successor.fingerprint})`;
    return {
      steps: [
        ...(node.voter ? [`remove the vote of ${node.name}`] : []),
        `permanently close the identity of ${node.name} (${node.fingerprint}) on every node${replacement}`,
      ],
      ...departure,
      approval: await api.call(
        'approvals.preview',
        hasVoteToRemove(node) ? { kind: 'remove-voter', who: node.aid } : { kind: 'close', who: node.aid, replacedBy },
      ),
      resolved: { node, replacedBy, acceptance },
    };
  },
  async run({ node, replacedBy, acceptance }, context) {
    const closed = await closeForGood(node, replacedBy, acceptance, context);
    return {
      message: `${closedWords(closed)}.`,
      hints: ['Every node refuses this identity from now on.'],
      result: closed,
    };
  },
});

/**
 * Takes over the definitions that depend on the node, and returns a sentence for each that could not be kept. A failure
 * must not prevent the removal.
 */
async function adopt(dependants: readonly Dependant[], { callApproved }: RunContext<unknown>): Promise<string[]> {
  const failures: string[] = [];
  for (const { what, adoption } of dependants) {
    // The agent names the method, so it must be one that only adopts.
    if (adoption === undefined || !ADOPTIONS.includes(adoption.method)) continue;
    await callApproved(adoption.method, adoption.input as never).catch((error: unknown) => {
      if (!isFault(error)) throw error;
      failures.push(`This has stopped: ${what} (${error.message}).`);
    });
  }
  return failures;
}
