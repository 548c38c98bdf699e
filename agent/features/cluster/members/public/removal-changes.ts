/** The changes that end another node's membership. */
import * as z from 'zod';
import { findNode } from '#agent/cli/find-node.ts';
import { closedWords } from '#agent/cli/node-text.ts';
import { findMember } from '#agent/features/cluster/changes/public/node-plan.ts';
import { ADOPTIONS, type Dependant } from '#agent/platform/authority/dependants.ts';
import { defineChange, type RunContext } from '#agent/platform/changes/change.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { ClosedView, NodeView } from '#mesh/node/state/views.ts';
import { planDeparture } from './departure-plan.ts';
import { errors } from './errors.ts';
import { holdingLine, holdingsOn, wouldLeave } from './holdings.ts';
import type { Acceptance } from './only-copies.ts';
import { type Removal, removal } from './removal.ts';

const POLL_MS = 200;
const CATCH_UP_MS = 10_000;

export const ifCopied = z.boolean().default(false).describe('refuse if the node has data that may exist nowhere else');

const hasVoteToRemove = (node: NodeView): boolean => node.voter && !node.self;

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

export async function closeForGood(
  node: NodeView,
  replacedBy: string | null,
  acceptance: Acceptance,
  context: RunContext<unknown>,
): Promise<ClosedView> {
  if (await removeVoter(node, { replacedBy }, acceptance, context)) return closedView(node, context);
  return (await context.callApproved('close', { node: node.aid, replacedBy, ...acceptance })).value;
}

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

/**
 * Waits until this node lists the identity as closed, and returns that entry. An agent that reaches no leader
 * can report the operation's end before it has applied the closing.
 */
async function closedView(node: NodeView, { api, signal }: RunContext<unknown>): Promise<ClosedView> {
  const deadline = systemClock.mono() + CATCH_UP_MS;
  do {
    const closed = (await api.call('status', {})).closed.find(({ aid }) => aid === node.aid);
    if (closed !== undefined) return closed;
    await systemClock.sleep(POLL_MS, { signal });
  } while (systemClock.mono() < deadline);
  throw new Fault(ERROR_CODE.noLinkToPeer, `${node.name} was removed, but this node does not list it as closed`, {
    effect: 'It is no longer a member.',
    next: 'Check `robonet nodes`.',
  });
}

/**
 * Removes a voter with an operation, because that takes two requests, and returns true. Returns false if the node has
 * no vote left and the caller must still request its removal.
 */
async function removeVoter(
  node: NodeView,
  close: Removal['close'],
  acceptance: Acceptance,
  context: RunContext<unknown>,
): Promise<boolean> {
  if (!hasVoteToRemove(node)) return false;
  await context.operate(removal, { node: node.aid, name: node.name, close }, acceptance);
  return true;
}
