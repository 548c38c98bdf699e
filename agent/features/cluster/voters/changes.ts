import * as z from 'zod';
import { findNode } from '#agent/cli/find-node.ts';
import { findMember, effectsOf } from '#agent/features/cluster/changes/public/node-plan.ts';
import { defineChange } from '#agent/platform/changes/change.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { followLog, letOthersFollow, repairQuorum } from './public/repair-changes.ts';

const TWO_VOTERS = 'With two voters, both must be online. Add a third so that one may fail.';

export const addVoter = defineChange({
  name: 'voters.add',
  summary: 'Make a member a voter.',
  method: 'add-voter',
  input: z.strictObject({
    node: nodeReference,
    witness: z.boolean().default(false).describe('it leads only if no other voter can'),
  }),
  async plan({ node: reference, witness }, { api }) {
    const status = await api.call('status', {});
    const { aid, name, fingerprint, ...member } = findNode(status, reference);
    const node = { aid, name, fingerprint };
    const voters = status.mesh?.voters ?? 0;
    // The mesh may have chosen it a moment ago.
    if (member.voter && member.witness === witness && (await api.call('policy', {})).voters === voters)
      return { steps: [], details: [`${name} is already a voter.`], resolved: { node, isVoter: true } };
    return {
      steps: [`make ${name} (${fingerprint}) a voter once it has caught up with the log`],
      consequences: (await effectsOf(api, [{ node: aid, voter: true }])).consequences,
      warnings: voters === 1 ? [TWO_VOTERS] : [],
      approval: await api.call('approvals.preview', { kind: 'add-voter', who: aid, witness }),
      resolved: { node, isVoter: false },
    };
  },
  async run({ node, isVoter }, { input: { witness }, callApproved }) {
    if (isVoter) return { message: `${node.name} is already a voter.`, result: { node } };
    const { value: voter } = await callApproved('add-voter', { node: node.aid, witness });
    return {
      message: `${voter.name} (${voter.fingerprint}) is copying the log and becomes a voter once it has kept up for 10 s${witness ? '; it leads only if no other voter can' : ''}.`,
      result: { node: voter },
    };
  },
});

export const removeVoter = defineChange({
  name: 'voters.remove',
  summary: "Remove a member's vote.",
  method: 'remove-voter',
  input: z.strictObject({ node: nodeReference }),
  async plan(input, { api }) {
    const { aid, name, fingerprint } = await findMember(api, input.node);
    return {
      steps: [`remove the vote of ${name} (${fingerprint}); it stays a member`],
      ...(await effectsOf(api, [{ node: aid, voter: false }])),
      approval: await api.call('approvals.preview', { kind: 'remove-voter', who: aid }),
      resolved: aid,
    };
  },
  async run(aid, { callApproved }) {
    const { value: voter } = await callApproved('remove-voter', { node: aid });
    return {
      message: `${voter.name} (${voter.fingerprint}) is no longer a voter. It stays a member and will not be promoted automatically.`,
      result: { node: voter },
    };
  },
});

export const changes = [addVoter, removeVoter, repairQuorum, followLog, letOthersFollow];
