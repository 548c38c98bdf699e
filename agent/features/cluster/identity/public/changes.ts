/** The owner's decisions about stolen or duplicated identities, and about this node's key. */
import * as z from 'zod';
import { findNode } from '#agent/cli/find-node.ts';
import { dependantsOf } from '#agent/features/cluster/approvals/public/dependants.ts';
import { dependantWarnings, findMember } from '#agent/features/cluster/changes/public/node-plan.ts';
import { planDeparture } from '#agent/features/cluster/members/public/departure-plan.ts';
import { removeVote } from '#agent/features/cluster/voters/public/hand-over.ts';
import { defineChange, methodChange } from '#agent/platform/changes/change.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import type { IdentityDocument } from '#mesh/hcth/identity-document.ts';
import type { ConflictView, NodeView, StatusView } from '#mesh/node/state/views.ts';
import { barInput, forgetNextKeyInput, unbarInput } from './inputs.ts';

/** An identity that was never a member has its fingerprint as its name. */
const titleOf = ({ name, fingerprint }: { readonly name: string; readonly fingerprint: string }): string =>
  name === fingerprint ? name : `${name} (${fingerprint})`;

export const barNode = defineChange({
  name: 'identity.bar',
  summary: 'Ban an identity from the mesh.',
  method: 'bar',
  input: barInput,
  async plan({ node: typed, reason }, { api }) {
    // An identity that is no member can be banned too, by its full text.
    const node = typed.startsWith('rn1')
      ? (await api.call('status', {})).nodes.find(({ aid }) => aid === typed)
      : await findMember(api, typed);
    const aid = node?.aid ?? typed;
    const { acceptance, ...departure } =
      node === undefined
        ? { acceptance: {}, warnings: dependantWarnings(await dependantsOf(api, { node: aid, isBan: true }, {})) }
        : await planDeparture(api, 'bar', node);
    const voter = node?.voter === true && !node.self ? node : undefined;
    const who = node === undefined ? typed : `${node.name} (${node.fingerprint})`;
    return {
      steps: [
        ...(voter === undefined ? [] : [`remove the vote of ${voter.name}`]),
        `ban ${who} from the mesh: ${reason}; its connections are closed and every member refuses it until \`robonet node unbar\``,
      ],
      ...departure,
      approval: await api.call(
        'approvals.preview',
        voter === undefined ? { kind: 'bar', who: aid, reason } : { kind: 'remove-voter', who: aid },
      ),
      resolved: { aid, voter, acceptance },
    };
  },
  async run({ aid, voter, acceptance }, context) {
    const { node: typed, reason } = context.input;
    if (voter !== undefined) await removeVote(voter, context);
    const ban = { node: typed.startsWith('rn1') ? typed : aid, reason, ...acceptance };
    const { value: barred } = await context.callApproved('bar', ban);
    return {
      message: `${titleOf(barred)} is banned: ${reason}. Every member refuses it from now on.`,
      hints: [`To lift the ban, run \`robonet node unbar ${barred.name}\`. It restarts at trust 0.`],
      result: { node: barred, reason },
    };
  },
});

export const unbarNode = defineChange({
  name: 'identity.unbar',
  summary: 'Lift a ban.',
  method: 'unbar',
  input: unbarInput,
  isDirect: true,
  plan: async ({ node }, { api }) => ({
    steps: [`lift the ban on ${node}; it becomes a member again at trust 0`],
    approval: await api.call('approvals.preview', { kind: 'unbar', who: node }),
    resolved: null,
  }),
  async run(_, { input, callApproved }) {
    const { value: node } = await callApproved('unbar', input);
    return { message: `${titleOf(node)} may rejoin; it restarts at trust 0.`, result: { node } };
  },
});

export const settleIdentity = defineChange({
  name: 'identity.settle',
  summary: 'Resolve an identity that two machines claim.',
  method: 'settle',
  input: z.strictObject({
    node: nodeReference,
    copy: z.string().nullable().describe('the machine that is the copy; null if there is only one, which was restored'),
  }),
  async plan({ node: reference, copy }, { api }) {
    const status = await api.call('status', {});
    const node = findNode(status, reference);
    const { aid, name, fingerprint, contest } = node;
    const effect =
      copy === null
        ? `mark ${name} as restored and unfreeze its trust`
        : `mark ${copy} as the copy of ${name}: that machine gives up the identity and requests to join as a new one`;
    const history = historyEffect(status, node);
    return {
      steps: [effect, ...(contest === null ? [] : machinesOf(contest)), ...history],
      resolved: { node: { aid, fingerprint, name }, history },
    };
  },
  async run({ node, history }, { input: { copy }, callApproved }) {
    await callApproved('settle', { node: node.aid, copy });
    const result = { node, copy };
    if (copy === null)
      return { message: `${node.name} is marked as restored; its trust can grow again.`, hints: history, result };
    return {
      message: `${copy} is the copy of ${node.name}. Once reachable, it gives up the identity and requests to join as a new machine.`,
      hints: ['It then appears in `robonet requests`, where you can approve it.', ...history],
      result,
    };
  },
});

export const rotateKey = methodChange({
  method: 'rotate',
  summary: "Replace this node's key with its next key, or recover an identity with that key.",
  steps: ({ rotation }, { recovery, document }) => [
    recovery === true
      ? `recover the identity of ${ownerOf(document)} using only its next key (rotation ${String(rotation)}), and notify every member`
      : `replace this node's key with its next key (rotation ${String(rotation)}), signed by both, and notify every member`,
  ],
  outcome: (done, { recovery, document }) => ({
    message:
      recovery === true
        ? `Recovered the identity of ${ownerOf(document)} on this machine with a new key (rotation ${String(done.rotation)}). The old key is now refused.`
        : `This node has a new key (rotation ${String(done.rotation)}). Its name, membership and trust are unchanged.`,
    hints: [
      'The new next key is on this machine. Move it with `provision escrow pull HOST` or `robonet identity export-next FILE`.',
    ],
    result: { ...done, ...(recovery === true && { recovered: true }) },
  }),
});

export const forgetKey = defineChange({
  name: 'identity.forget-next-key',
  summary: "Delete this node's copy of its next key.",
  method: 'forget-next-key',
  input: forgetNextKeyInput,
  isDirect: true,
  plan: () => ({ steps: ['delete the copy of the next key on this machine'], resolved: null }),
  async run(_, { api, input }) {
    await api.call('forget-next-key', input);
    return { message: `The next key is no longer on this machine: ${input.how} (${input.place}).`, result: input };
  },
});

export const changes = [barNode, unbarNode, settleIdentity, rotateKey, forgetKey];

/**
 * Returns the name and fingerprint in an identity document, or "this node" without a document. The agent has already
 * validated the document.
 */
function ownerOf(document: string | null | undefined): string {
  if (document == null) return 'this node';
  const { name, fingerprint } = JSON.parse(document) as IdentityDocument;
  return `${name} (${fingerprint})`;
}

/**
 * Returns the plan's step that discards the other mesh log, if any. Resolving the only voter's identity conflict also
 * decides which of two diverged logs counts.
 */
function historyEffect({ mesh }: StatusView, node: NodeView): readonly string[] {
  if (mesh === null || mesh.parting === null || mesh.voters !== 1 || !node.voter) return [];
  const { entry, theirs, differences, with: holder } = mesh.parting;
  const lost = differences.length === 0 ? 'no visible change' : `in that log, ${differences.join(', ')}`;
  return [
    `discard the other mesh log, held by ${holder}, on all nodes: ${String(theirs)} entries starting at entry ${String(entry)} (${lost})`,
  ];
}

function machinesOf(contest: ConflictView): readonly string[] {
  return contest.holders.map(({ boot, address, macs }) => {
    const where = address === null ? '' : ` at ${address}`;
    return `choose between two machines, one of them ${boot}${where}${macs.length === 0 ? '' : ` (${macs.join(', ')})`}`;
  });
}
