/** The changes to saved workflows. */
import { methodChange } from '#agent/platform/changes/change.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { zonedTime } from './schedule-words.ts';

type SavedWorkflow = OutputOf<Api['workflows.adopt']>;

export const saveWorkflow = methodChange({
  method: 'workflows.apply',
  summary: 'Save a workflow, and enable its triggers.',
  steps: (saved) => [`save ${saved.name}; ${triggerWords(saved)}`],
  outcome: (saved) => ({ message: `saved ${saved.name}, version ${saved.version}; ${triggerWords(saved)}` }),
});

export const adoptWorkflow = methodChange({
  method: 'workflows.adopt',
  summary: 'Become the author of a saved workflow.',
  steps: (saved) => [`adopt ${authorWords(saved)}`],
  warnings: () => ['It then runs with your rights, so read it first.'],
  outcome: (saved) => ({ message: `adopted ${authorWords(saved)}` }),
});

export const restoreWorkflow = methodChange({
  method: 'workflows.restore',
  summary: 'Bring back a removed workflow, or the version before the saved one.',
  steps: (saved) => [`restore ${authorWords(saved)}`],
  outcome: (saved) => ({ message: `restored ${authorWords(saved)}` }),
});

export const removeWorkflow = methodChange({
  method: 'workflows.remove',
  summary: 'Remove a saved workflow and its triggers.',
  steps: ({ name }) => [`remove ${name} and its triggers`],
  outcome: ({ name }) => ({ message: `removed ${name}; its unfinished runs continue` }),
});

function authorWords({ name, version, author }: SavedWorkflow): string {
  return `${name}, version ${version}; its author is ${author ?? ''}`;
}

function triggerWords({ name, triggers, nextAt }: SavedWorkflow): string {
  if (triggers.length === 0) return `it has no triggers, so start it with \`robonet workflow run ${name}\``;
  return `triggers: ${triggers.join(', ')}${nextAt === null ? '' : `; next run ${zonedTime(nextAt)}`}`;
}
