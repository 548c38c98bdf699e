/** Sentences about tasks. */
import { isWithin, listOf } from '#agent/platform/contract/answers.ts';
import { ABOUT_STATE, frame, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';

export const vocabulary: Vocabulary = {
  topic: 'tasks',
  frames: [
    frame({
      method: 'tasks',
      commands: ['tasks'],
      examples: ['(list|show [me]) [the] [running] tasks [on {node}] [{range}]', '(what|which) tasks are running'],
      nouns: ['task'],
      coversNegation: true,
      also: `${ABOUT_STATE}, recent, last, latest, ran, finished, done, completed, queued, waiting, pending, history, error, executing, run, executed, succeeded, cancelled,
        active, in progress, background, been`,
      slots: { node: { type: 'node' }, range: { type: 'range' } },
      answer: (all, { node, range }) => {
        const tasks = all.filter(
          (task) => (node ?? task.node.name) === task.node.name && isWithin(task.startedAt, range),
        );
        const failed = tasks.filter(({ exitCode }) => exitCode !== null && exitCode !== 0).length;
        const states = [...Map.groupBy(tasks, ({ state }) => state)].map(
          ([state, own]) => `${String(own.length)} ${state}`,
        );
        return {
          text: `${String(tasks.filter(({ state }) => state === 'running').length)} of ${String(tasks.length)} recent tasks are running, and ${String(failed)} exited with an error.${states.length === 0 ? '' : ` By state: ${listOf(states)}.`}${range === undefined ? '' : ' Finished tasks are kept for at most a day.'}`,
          rows: tasks.map(({ id, command, node, state }) => ({
            task: id,
            command: command.join(' '),
            node: node.name,
            state,
          })),
        };
      },
    }),
    frame({
      method: 'task-cancel',
      commands: ['task cancel'],
      examples: ['cancel the task {task}'],
      verbs: 'cancel, stop, kill, abort',
      nouns: ['task'],
      slots: { task: { type: 'word', isRequired: true, after: 'task' } },
      change: ({ task }) => ({ name: 'tasks.cancel', input: { task } }),
      input: ({ task }) => ({ task }),
      answer: (_, { task }) => ({ text: `Task ${task} is told to stop.` }),
    }),
  ],
};
