/** Changes and tests the mesh's rules for admitting nodes and approving commands. */
import * as z from 'zod';
import { findNode } from '#agent/cli/find-node.ts';
import { contract as approvals } from '#agent/features/cluster/approvals/contract.ts';
import { shortId } from '#agent/features/cluster/approvals/public/approval.ts';
import { defineChange } from '#agent/platform/changes/change.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { nearest } from '#core/terminal/suggest.ts';
import { printable } from '#core/terminal/table.ts';
import { ADMIN_QUORUM, commandNameOf, LOG_QUORUM, OPERATIONS } from '#mesh/approvals/catalogue.ts';

interface QuorumRule {
  readonly command: string;
  /** The number of approvals that the command needs; null restores the default. */
  readonly quorum: number | null;
}

export const setQuorum = defineChange({
  name: 'access.set-quorum',
  summary: 'Set how many voters or admins must approve a command.',
  method: 'set-quorum',
  input: approvals.api['set-quorum'].input,
  isDirect: true,
  async plan(input, { api }) {
    const approval = await api.call('approvals.preview', { kind: 'set-quorum', ...input });
    return { steps: [`change the policy: ${ruleText(input)}`], approval, resolved: null };
  },
  async run(_, { input, callApproved }) {
    await callApproved('set-quorum', input);
    return { message: `From now on ${ruleText(input)}.`, result: { what: 'quorum', ...input } };
  },
});

export const setAdmission = defineChange({
  name: 'access.set-admission',
  summary: 'Set who may join.',
  method: 'set-admission',
  input: approvals.api['set-admission'].input,
  isDirect: true,
  async plan({ admission }, { api }) {
    const approval = await api.call('approvals.preview', { kind: 'set-admission', admission });
    return { steps: [`set admission to ${admission}`], approval, resolved: null };
  },
  async run(_, { input, callApproved }) {
    await callApproved('set-admission', input);
    return { message: `Admission is now ${input.admission}.`, result: { what: 'admission', ...input } };
  },
});

export const drillApproval = defineChange({
  name: 'access.drill',
  summary: 'Test the approval process with a command that changes nothing.',
  method: 'drill',
  input: z.strictObject({
    nodes: z.array(nodeReference).default([]).describe('in rollout order; by default all online nodes'),
    reason: approvals.api.drill.input.shape.reason,
  }),
  async plan(input, { api }) {
    const status = await api.call('status', {});
    const named = input.nodes.map((text) => findNode(status, text));
    const nodes = named.length > 0 ? named : status.nodes.filter((node) => node.self || node.liveness === 'up');
    const targets = nodes.map(({ aid }) => aid);
    const names = nodes.map(({ name }) => name).join(', ');
    return {
      steps: [`run a drill on ${names}, which changes nothing`],
      approval: await api.call('approvals.preview', { kind: 'act', operation: 'drill', targets }),
      resolved: { targets, names },
    };
  },
  async run({ targets, names }, { api, input: { reason }, callApproved }) {
    const { request } = await callApproved('drill', { nodes: targets, reason });
    const command = await api.call('request', { request: request ?? '' });
    return {
      message: `The drill finished on ${names}, in this order.`,
      hints: [`For details, run \`robonet audit ${shortId(command)}\`.`],
      result: { command },
    };
  },
});

/** Reads the arguments of `policy quorum`. */
export function quorumIn(typed: string, count: string): QuorumRule {
  if (!/^(?:\d{1,3}|default)$/.test(count))
    throw new Fault(ERROR_CODE.invalidCommandLine, `'${count}' is neither a number of voters nor "default"`);
  const command = commandNameOf(typed);
  if (command !== undefined) return { command, quorum: count === 'default' ? null : Number(count) };
  const known = [LOG_QUORUM, ADMIN_QUORUM, ...new Set(OPERATIONS.flatMap(({ name, risk }) => [name, risk]))];
  const suggestion = nearest(typed, known);
  throw new Fault(
    ERROR_CODE.unknownCommandClass,
    `unknown command or class '${printable(typed)}'${suggestion === undefined ? '' : ` (did you mean ${suggestion}?)`}`,
  );
}

function ruleText({ command, quorum }: QuorumRule): string {
  if (command === ADMIN_QUORUM)
    return `manual approval needs ${(quorum ?? 1) === 1 ? "one admin's signature" : `the signatures of ${String(quorum)} admins`}`;
  const voters = quorum === null ? 'the default number of voters' : `${String(quorum)} voters`;
  if (command === LOG_QUORUM) return `every decision needs the agreement of ${voters}`;
  return `${command} needs the approval of ${voters}`;
}
