/** The changes that give a node what the existing services need. */
import * as z from 'zod';
import { findNode } from '#agent/cli/find-node.ts';
import { defineChange, type Outcome } from '#agent/platform/changes/change.ts';
import { parseFingerprint } from '#mesh/hcth/identity-text.ts';
import { nodePreparation } from './preparation-kind.ts';
import { preparationRequests, requireReaders } from './preparation-requests.ts';
import type { NodeNeeds } from './schemas.ts';

export const confirmNode = defineChange({
  name: 'services.confirm-node',
  summary: 'Admit and verify a machine, and keep it prepared to run every app.',
  method: 'services.confirm-node',
  input: z.strictObject({
    node: z.string().optional().describe('a member, or the fingerprint of a waiting machine'),
    invitation: z.string().optional().describe('the id of the invitation that it will join with'),
  }),
  async plan({ node, invitation = '' }, { api }) {
    const status = await api.call('status', {});
    const waiting = status.requests.find(({ fingerprint }) => fingerprint === parseFingerprint(node ?? ''));
    const machine = node === undefined ? undefined : (waiting ?? findNode(status, node));
    const who = machine?.name ?? `the machine that joins with ${invitation}`;
    const approval = await api.call('approvals.preview', { kind: 'act', operation: 'store-write', targets: [] });
    const steps = [`verify ${who}, and give it the apps' packages, data and passwords`];
    const warnings = [
      ...(machine === undefined
        ? []
        : [`Confirm ${who} only if it is your own machine, and shows the fingerprint ${machine.fingerprint}.`]),
      'It gets your files, also the passwords of pinned apps, and may become a voter.',
    ];
    return { steps, warnings, approval, resolved: { who, approval } };
  },
  async run({ who }, { input, callApproved }) {
    const { request } = await callApproved('services.confirm-node', input);
    return {
      message: `Confirmed ${who}. Packages, passwords and copies of volumes follow by themselves.`,
      result: { request, isPending: false },
    };
  },
});

export const prepareNode = defineChange({
  name: 'services.prepare',
  summary: 'Give a node the packages, secrets and certificates that the services need.',
  method: 'approvals.request',
  input: z.strictObject({ node: z.string(), appsOnly: z.boolean().default(false) }),
  async plan(input, { api }) {
    const needs = await api.call('services.node-needs', input);
    requireReaders(needs);
    const requests = preparationRequests(needs);
    const [first] = requests;
    return {
      steps: requests.map(({ what }) => what),
      approval: first && (await api.call('approvals.preview', { kind: 'operation', operation: first.operation })),
      resolved: needs,
    };
  },
  async run(needs, { operate }) {
    if (preparationRequests(needs).length > 0) await operate(nodePreparation, needs);
    return preparedOutcome(needs);
  },
});

export function preparedOutcome(needs: NodeNeeds): Outcome<NodeNeeds> {
  const hints = ['`robonet status` shows which failures each service survives.'];
  if (preparationRequests(needs).length === 0)
    return { message: `Nothing to add on ${needs.name}.`, hints, result: needs };
  return {
    message: `${needs.name} is prepared.`,
    hints: ['Images and copies of volumes follow by themselves.', ...hints],
    result: needs,
  };
}
