import { defineChange } from '#agent/platform/changes/change.ts';
import { endRole, setUpRole } from './colonize/changes.ts';
import { contract } from './contract.ts';
import { confirmMachine } from './public/confirm-change.ts';
import { installPc } from './public/install-change.ts';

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

export const changes = [blinkNode, reportCard, installPc, setUpRole, confirmMachine, endRole];
