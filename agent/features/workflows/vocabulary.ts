/** Sentences about workflows. */
import type { ApiCaller } from '#agent/platform/contract.ts';
import { type AnyIntent, intent, type Vocabulary } from '#agent/platform/vocabulary.ts';
import { isScheduleName } from './schedule.ts';

async function names(api: ApiCaller): Promise<readonly string[]> {
  const { workflows, runs } = await api.call('workflows.list', {});
  return [...new Set([...workflows.map(({ name }) => name), ...runs.map(({ workflow }) => workflow)])].filter((name) => !isScheduleName(name));
}

const slots = { name: names };

const answer = (verb: string, approved: boolean): AnyIntent =>
  intent({
    method: 'workflows.approve',
    phrases: [`${verb} workflow {name}`, `${verb} {name} workflow`],
    slots,
    input: ({ name = '' }) => ({ run: name, approved }),
    answer: ({ workflow, step }) => ({ text: `Step ${step} of ${workflow} is ${approved ? 'approved' : 'rejected'}.` }),
  });

export const vocabulary: Vocabulary = {
  intents: [
    intent({
      method: 'workflows.list',
      phrases: ['workflows', 'workflow runs'],
      input: () => ({}),
      answer: ({ workflows, runs }) => ({
        text: `Saved workflows: ${String(workflows.length)}. Running now: ${String(runs.filter(({ state }) => state === 'running').length)}.`,
        rows: runs.slice(0, 20).map(({ id, workflow, state }) => ({ run: id, workflow, state })),
      }),
    }),
    intent({
      method: 'workflows.approvals',
      phrases: ['waiting workflows', 'workflow approvals'],
      input: () => ({}),
      answer: (waiting) => ({
        text: waiting.map(({ workflow, message }) => `${workflow} asks: ${message}`).join(' ') || 'No workflow waits for approval.',
        rows: waiting,
      }),
    }),
    intent({
      method: 'workflows.show',
      phrases: ['workflow {name}', 'status of workflow {name}'],
      slots,
      input: ({ name = '' }) => ({ run: name }),
      answer: ({ workflow, state, steps }) => ({
        text: `The latest run of ${workflow} ${state === 'running' ? 'is running' : state === 'cancelled' ? 'was cancelled' : state}.`,
        rows: steps.map(({ name, state: stepState, note }) => ({ step: name, state: stepState, note })),
      }),
    }),
    intent({
      method: 'workflows.run',
      phrases: ['(run|start) workflow {name}', '(run|start) {name} workflow'],
      slots,
      input: ({ name = '' }) => ({ workflow: name }),
      answer: ({ workflow }) => ({ text: `${workflow} has started.` }),
    }),
    intent({
      method: 'workflows.cancel',
      phrases: ['cancel workflow {name}', 'cancel {name} workflow'],
      slots,
      input: ({ name = '' }) => ({ run: name }),
      answer: ({ workflow }) => ({ text: `${workflow} is being cancelled.` }),
    }),
    answer('approve', true),
    answer('reject', false),
  ],
};
