/** Recovery from a lost quorum. The agent performs only the plan with the ID that the person has confirmed. */
import * as z from 'zod';
import { findMember } from '#agent/features/cluster/changes/public/node-plan.ts';
import { defineChange } from '#agent/platform/changes/change.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { REPAIR_REASON_CHARACTERS_MAX } from '#mesh/admission/repair-record.ts';
import { planRejoin, rejoin } from './rejoin.ts';

export const repairQuorum = defineChange({
  name: 'voters.repair',
  summary: 'Make this node the only voter, after the quorum is lost for good.',
  method: 'repair-quorum',
  input: z.strictObject({ reason: z.string().max(REPAIR_REASON_CHARACTERS_MAX) }),
  async plan({ reason }, { api }) {
    const repair = await api.call('repair-quorum', { reason, plan: null });
    return {
      steps: [`make ${repair.heir} the only voter`],
      warnings: [`Anything that was committed after entry ${repair.entries} is lost.`],
      resolved: repair,
    };
  },
  async run({ id, heir }, { api, input: { reason } }) {
    const done = await api.call('repair-quorum', { reason, plan: id });
    return {
      message: `Repair ${done.repair?.slice(0, 8) ?? ''} is committed: ${heir} is the only voter, and the mesh is writable again.`,
      hints: [
        `Next, run \`robonet voters follow ${heir}\` on every other node. Remove each lost node here with \`robonet node forget NODE\`.`,
      ],
      result: done,
    };
  },
});

export const followLog = defineChange({
  name: 'voters.follow',
  summary: "Replace this node's log with that of another member.",
  method: 'follow-log',
  input: z.strictObject({ node: nodeReference }),
  async plan({ node }, { api }) {
    const { aid } = await findMember(api, node);
    const plan = await api.call('follow-log', { node: aid, plan: null });
    return {
      steps: [`replace this node's log with that of ${plan.from}`],
      warnings: [`These voters will control this machine: ${plan.voters.join(', ')}.`],
      resolved: { aid, plan },
    };
  },
  async run({ aid, plan }, { api }) {
    const result = await api.call('follow-log', { node: aid, plan: plan.id });
    return { message: `This node now follows the log of ${plan.from}.`, result };
  },
});

export const letOthersFollow = defineChange({
  name: 'voters.rejoin',
  summary: 'Let each online node that has another log follow one member.',
  method: 'voters.rejoin',
  input: z.strictObject({ node: nodeReference }),
  async plan({ node }, { api }) {
    const rejoining = await planRejoin(api, node);
    const { followers, failures } = rejoining;
    return {
      steps: followers.map(({ name, plan }) => `replace the log of ${name} with that of ${plan.from}`),
      warnings: [
        `Go on only if you told ${node} to go on without other nodes. Otherwise ${node} may be compromised.`,
        ...followers.map(({ name, plan }) => `These voters will control ${name}: ${plan.voters.join(', ')}.`),
        ...followers.flatMap(({ name, plan }) => plan.differences.map((text) => `On ${name}: ${text}.`)),
        'Settings that were changed there meanwhile are lost. What an app wrote there is kept as a snapshot.',
      ],
      skipped: failures.map((text) => `Left out: ${text}.`),
      resolved: rejoining,
    };
  },
  async run(rejoining, { api, signer }) {
    await rejoin(api, rejoining, await signer());
    const [{ plan }] = rejoining.followers;
    const nodes = rejoining.followers.map(({ name }) => name);
    return {
      message: `The log of ${plan.from} is now also that of ${nodes.join(', ')}.`,
      result: { ...plan, done: true, nodes },
    };
  },
});
