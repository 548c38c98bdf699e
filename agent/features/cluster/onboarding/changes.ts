import { defineChange } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { nothing } from '#agent/platform/contract/inputs.ts';
import { SUDO_SECRET } from './colonize/sudo-password.ts';
import { contract } from './contract.ts';
import { installPc } from './public/install-change.ts';

/** The request that giving or ending the colonize role makes, for `approvals.preview`. */
export const ROLE_REQUEST = { kind: 'act', operation: 'store-write', targets: [] } as const;

export const blinkNode = defineChange({
  name: 'onboarding.blink',
  summary: 'Make a node identify itself for 30 seconds.',
  method: 'blink',
  input: contract.api.blink.input,
  isDirect: true,
  plan: ({ node }) => ({ steps: [`blink ${node} for 30 seconds`], resolved: null }),
  async run(_, { api, input }) {
    const { name, signs } = await api.call('blink', input);
    return { message: `${name}, for 30 seconds: ${signs}.`, result: { name, signs } };
  },
});

export const reportCard = defineChange({
  name: 'onboarding.report-card',
  summary: 'Record on every online member that a card could not be written.',
  method: 'report',
  input: contract.api.report.input.pick({ text: true }),
  isDirect: true,
  plan: ({ text }) => ({ steps: [`report to every online member: ${text}`], resolved: null }),
  async run(_, { api, input: { text } }) {
    const { heard } = await api.call('report', { about: 'card', text });
    return { message: `Recorded in \`robonet events\` on ${heard} node${heard === 1 ? '' : 's'}.`, result: { heard } };
  },
});

const END_ROLE = 'end the colonize role of the mesh';

/**
 * The change that ends the colonize role. The page has no button for it, because revoking a stored password is a second
 * request.
 */
export const endRole = defineChange({
  name: 'onboarding.end-role',
  summary: 'End the colonize role of the mesh, and revoke its sudo password.',
  method: 'onboarding.set-role',
  input: nothing,
  isDirect: true,
  async plan(_, { api }) {
    return { steps: [END_ROLE], approval: await api.call('approvals.preview', ROLE_REQUEST), resolved: null };
  },
  async run(_, { callApproved }) {
    await callApproved('onboarding.set-role', { role: null });
    await revokePassword(callApproved);
    return {
      message: 'The colonize role of the mesh has ended.',
      result: { action: 'colonize off', steps: [END_ROLE], changed: true },
    };
  },
});

export async function revokePassword(callApproved: ApiCaller['call']): Promise<void> {
  const isStored = (await callApproved('secrets.list', {})).some(({ name }) => name === SUDO_SECRET);
  if (isStored) await callApproved('secrets.revoke', { name: SUDO_SECRET });
}

export const changes = [blinkNode, reportCard, installPc, endRole];
