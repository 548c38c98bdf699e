/** Recent tasks, and the output of one. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { cancelTask } from '#agent/features/work/tasks/public/cancel-change.ts';
import { isInterrupted, isOver, type TaskView } from '#agent/features/work/tasks/public/task.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Cell } from '#agent/platform/contract/panel.ts';
import { type Blocks, type CorePanel, nodeLink, time } from './shared.ts';
import { readOutput } from './task-output.ts';

const COMMAND_CHARACTERS = 120;

export const tasksPanel: CorePanel = {
  id: 'tasks',
  title: 'Tasks',
  async load({ api, item }) {
    if (item !== undefined) return taskPage(api, item);
    const tasks = (await api.call('tasks', {})).toSorted((a, b) => b.startedAt - a.startedAt);
    const rows = tasks.map((task) => {
      const command = task.command.join(' ');
      const shown = command.length > COMMAND_CHARACTERS ? `${command.slice(0, COMMAND_CHARACTERS)}…` : command;
      return {
        cells: [
          { text: task.id.slice(0, 8), code: true, link: { panel: 'tasks', item: task.id } },
          stateOf(task),
          { text: shown, code: true },
          nodeLink(task.node.name),
          time(task.startedAt),
          { value: task.tookMs, unit: 'ms' } as const,
        ],
        actions: actionsOf(api, task),
      };
    });
    const columns = ['Task', 'State', 'Command', 'Node', 'Started', 'Duration'];
    return [
      {
        kind: 'table',
        title: 'Recent tasks',
        columns,
        rows,
        empty: 'No tasks yet. Start one in a terminal, with `robonet run`.',
      },
    ];
  },
};

async function taskPage(api: ApiCaller, id: string): Promise<Blocks> {
  const { task, text, isCut } = await readOutput(api, id);
  return [
    {
      kind: 'details',
      title: 'Details',
      entries: [
        ['State', stateOf(task)],
        ['Node', nodeLink(task.node.name)],
        ['Asked by', task.by.name],
        ['Started', time(task.startedAt)],
        ['Duration', { value: task.tookMs, unit: 'ms' }],
        ['Reason', task.reason],
      ],
      actions: actionsOf(api, task),
    },
    { kind: 'text', title: 'Command', text: task.command.join(' ') },
    { kind: 'text', title: isCut ? 'End of the output' : 'Output', text },
  ];
}

function stateOf(task: TaskView): Cell {
  const { state, exitCode } = task;
  if (state === 'done')
    return exitCode === 0 ? { text: 'succeeded', tone: 'good' } : { text: `exit ${exitCode ?? '?'}`, tone: 'critical' };
  return {
    text: isInterrupted(task) ? 'interrupted' : state,
    tone: !isOver(task) ? 'active' : state === 'cancelled' ? 'muted' : 'critical',
  };
}

function actionsOf(api: ApiCaller, task: TaskView): readonly Action[] {
  return isOver(task) ? [] : [changeAction(api, cancelTask, { task: task.id }, { label: 'Cancel task', danger: true })];
}
