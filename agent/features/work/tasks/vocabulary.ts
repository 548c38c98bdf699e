/** Sentences about tasks and draining. */
import { isWithin, listOf } from '#agent/platform/contract/answers.ts';
import { ABOUT_STATE, type AnyFrame, frame, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';
import type { DrainView } from './contract.ts';
import { describeDrained } from './public/drained.ts';

const node = { type: 'node', isRequired: true } as const;

function drainWords({ name, stage, account }: DrainView): string {
  if (stage === 'in-service') return `${name} is in service. Drain it before you unplug it.`;
  if (stage === 'cut-short')
    return `${name} went offline before it was safe to unplug. Power it on again to resume the drain.`;
  if (stage !== 'done') return `${name} is draining: do not unplug it yet.`;
  const staying = (account?.held ?? []).map((held) => `${held.kind} ${held.name}`);
  return `${describeDrained(name, account?.held ?? [])}${staying.length === 0 ? '' : ` This has not moved to another node: ${listOf(staying)}.`}`;
}

const drain = (
  isOver: boolean,
  words: Pick<AnyFrame, 'examples' | 'nouns' | 'also' | 'precedes'> & { readonly verbs: string },
): AnyFrame =>
  frame({
    method: 'drain',
    commands: ['node drain'],
    ...words,
    slots: { node },
    change: ({ node }) => ({ name: 'tasks.drain', input: { node, isOver } }),
    input: ({ node }) => ({ node, isOver }),
    answer: (_, { node }) => ({
      text: isOver
        ? `The return of ${node} to service is requested.`
        : `The drain of ${node} is requested. Ask "is ${node} drained?" before you unplug it.`,
    }),
  });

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
    frame({
      method: 'drain-view',
      commands: ['node drain'],
      examples: ['is {node} drained', 'is it safe to unplug [the] {node}'],
      nouns: [
        `drained, safe to unplug, safely unplug, ok to unplug, okay to unplug, safe to remove, safe to disconnect, safe to pull, ready to unplug, ready to be unplugged,
        i unplug, draining, safe to turn off, safe to switch off, safe to shut down, safe to power off`,
      ],
      also: 'status, done, finished, fully, progress, power, plug, complete',
      slots: { node },
      input: ({ node }) => ({ node }),
      answer: (view) => ({ text: drainWords(view) }),
    }),
    drain(false, {
      examples: ['drain {node}'],
      verbs: 'drain, evacuate, cordon, vacate',
      also: 'node, maintenance, so i can unplug it, so that i can unplug it',
    }),
    drain(false, {
      examples: ['take {node} out of service'],
      verbs: 'take, put, move, get, prepare, set',
      nouns: [
        'out of service, for removal, for unplugging, all work off, jobs off, apps off, services off, workloads off, offline for maintenance, out of rotation, maintenance, work off, everything off',
      ],
      also: 'node, into, mode, all, ready, first',
      precedes: true,
    }),
    drain(true, { examples: ['undrain {node}'], verbs: 'undrain, uncordon, stop draining', also: 'node' }),
    drain(true, {
      examples: ['put {node} back in service'],
      verbs: 'put, bring, return, take',
      nouns: ['out of maintenance, back to work, in service, into service, to service, into rotation, in rotation'],
      also: 'node, back, mode, again',
    }),
  ],
  progress: {
    drain: async (_, { node, isOver }, { api }) => {
      const view = await api.call('drain-view', { node });
      if (view.stage === 'cut-short' && isOver !== true) return { failure: drainWords(view).slice(0, -1) };
      return view.stage === (isOver === true ? 'in-service' : 'done') ? 'done' : 'running';
    },
  },
};
