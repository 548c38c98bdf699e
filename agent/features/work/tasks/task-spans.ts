/** Records the phases of a task for `robonet trace`. */
import type { Spans } from '#agent/platform/health/telemetry.ts';
import { isOver, type Task, type TaskView } from './public/task.ts';

export function traceTask(spans: Spans, task: Task, self: string): void {
  if (task.view.by.aid !== self && task.view.node.aid !== self) return;
  let current: { readonly view: TaskView; readonly end: (outcome?: string) => void } | undefined;
  const update = (): void => {
    const { view } = task;
    if (current?.view.state === view.state && current.view.attempt === view.attempt) return;
    current?.end(outcomeOf(current.view, view));
    if (isOver(view)) return;
    const peer = view.node.aid === self ? null : view.node.aid;
    const name = view.state === 'waiting' ? 'schedule' : peer === null ? 'run' : 'wait for the result';
    current = {
      view,
      end: spans.begin(view.id, view.attempt > 1 ? `${name} (attempt ${String(view.attempt)})` : name, peer),
    };
  };
  update();
  void task.over.then(task.watch(update));
}

function outcomeOf(before: TaskView, after: TaskView): string | undefined {
  if (isOver(after)) return after.state === 'done' ? `exit ${String(after.exitCode)}` : after.state;
  return after.attempt > before.attempt ? 'node lost' : undefined;
}
