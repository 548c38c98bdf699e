/** Sentences about tasks. */
import { intent, type Vocabulary } from '#agent/platform/vocabulary.ts';

export const vocabulary: Vocabulary = {
  intents: [
    intent({
      method: 'tasks',
      phrases: ['[running|recent] tasks', 'tasks [are] running'],
      input: () => ({}),
      answer: (tasks) => ({
        text: `${String(tasks.filter(({ state }) => state === 'running').length)} of ${String(tasks.length)} recent tasks are running.`,
        rows: tasks.map(({ id, command, node, state }) => ({ task: id, command: command.join(' '), node: node.name, state })),
      }),
    }),
  ],
};
