/** The changes to tasks and to the grants of skills. */
import { inTerminal } from '#core/errors/advice.ts';
import * as z from 'zod';
import type { HighRiskRequest } from '#agent/platform/calls/high-risk-commands.ts';
import { defineChange, type Plan } from '#agent/platform/changes/change.ts';
import { approvalReason, nodeReference } from '#agent/platform/contract/inputs.ts';
import { describeGrant } from '#agent/platform/sandbox/grant.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { GRANTED } from './grants.ts';
import { idsOf, namesOf, onlineNodes } from './online-nodes.ts';
import { privileges } from './public/order.ts';
import type { Party } from './public/task.ts';
import { cancelTask } from './public/cancel-change.ts';

const skillOnNodes = z.strictObject({
  skill: z.string(),
  on: z.array(nodeReference).readonly().default([]).describe('an empty list selects all nodes'),
  reason: approvalReason.optional(),
});
const skillGrant = skillOnNodes.extend(privileges.shape);

export const grantSkill = defineChange({
  name: 'tasks.grant',
  summary: 'Give a skill a user, devices, folders or secrets.',
  method: 'approvals.request',
  input: skillGrant,
  async plan(input, { api }): Promise<Plan<readonly Party[]>> {
    if (describeGrant(input.grant, input.secrets) === '')
      throw new Fault(
        ERROR_CODE.invalidCommandLine,
        'nothing to grant: add --user, --device, --write, --workdir or --secret',
      );
    const nodes = await onlineNodes(api, `skill=${input.skill}`, input.on);
    return {
      steps: [`grant ${grantWords(input, nodes)}`],
      approval: await api.call('approvals.preview', { kind: 'operation', operation: granting(input, nodes) }),
      resolved: nodes,
    };
  },
  async run(nodes, { api, input, callApproved }) {
    const { request } = await callApproved('approvals.request', granting(input, nodes));
    const { outcomes } = await api.call('request', { request });
    const warnings = outcomes.filter(({ why }) => why !== GRANTED).map(({ name, why }) => `Warning: ${name}: ${why}.`);
    const advice = 'Make the folder writable for a group other than root, or grant again with --user and its owner.';
    return {
      message: `Granted ${grantWords(input, nodes)}.`,
      hints: warnings.length === 0 ? [] : [...warnings, advice],
      result: { skill: input.skill, nodes: nodes.map(({ name }) => name) },
    };
  },
});

export const revokeSkill = defineChange({
  name: 'tasks.revoke',
  summary: 'Remove the grant of a skill.',
  method: 'approvals.request',
  input: skillOnNodes,
  async plan(input, { api }): Promise<Plan<readonly string[]>> {
    const { grants, unreached } = await api.call('tasks.grants', { on: input.on });
    const nodes = grants.filter(({ skill }) => skill === input.skill).map(({ node }) => node);
    if (nodes.length === 0)
      throw new Fault(ERROR_CODE.invalidTask, `no reachable node has a grant for skill '${input.skill}'`, {
        next: inTerminal('Run `robonet task grants`.'),
      });
    return {
      steps: [`revoke the grant of skill ${input.skill} on ${nodes.join(', ')}`],
      skipped: unreached.map((name) => `No response from ${name}; grants there are unknown and unchanged.`),
      approval: await api.call('approvals.preview', { kind: 'operation', operation: revoking(input, nodes) }),
      resolved: nodes,
    };
  },
  async run(nodes, { input, callApproved }) {
    await callApproved('approvals.request', revoking(input, nodes));
    return {
      message: `Revoked the grant of skill ${input.skill} on ${nodes.join(', ')}.`,
      result: { skill: input.skill, nodes },
    };
  },
});

export const changes = [cancelTask, grantSkill, revokeSkill];

function grantWords({ skill, grant, secrets }: z.output<typeof skillGrant>, nodes: readonly Party[]): string {
  return `skill ${skill} on ${namesOf(nodes)}: ${describeGrant(grant, secrets)}`;
}

function granting(
  { skill, grant, secrets, reason }: z.output<typeof skillGrant>,
  nodes: readonly Party[],
): HighRiskRequest {
  return { name: 'tasks.grant-skill', input: { skill, grant, secrets }, nodes: idsOf(nodes), reason };
}

function revoking({ skill, reason }: z.output<typeof skillOnNodes>, nodes: readonly string[]): HighRiskRequest {
  return { name: 'tasks.revoke-skill', input: { skill }, nodes, reason };
}
