/** Workflows and runs as the API reports them. Pure. */
import { timingWords } from './public/plans/timing.ts';
import { MINUTE, type Millis } from '#core/time/time.ts';
import type { StepView, WorkflowView } from './contract.ts';
import { kindOf, millisOf, type Trigger, type Workflow } from './public/definition.ts';
import { graphOf } from './public/graph.ts';
import { COMPENSATION, itemKey, PENDING, type SavedRecord, type StepRecord } from './public/records.ts';
import { isTimed, nextAfter } from './public/timing.ts';

export function stepViews(workflow: Workflow, records: ReadonlyMap<string, StepRecord>): StepView[] {
  return graphOf(workflow).flatMap(({ name, step, after, depth }) => {
    const view = (key: string): StepView => ({
      name: key,
      kind: kindOf(step),
      after: key === name ? [...after] : [],
      depth,
      ...(records.get(key) ?? PENDING),
      compensation: records.get(key + COMPENSATION) ?? null,
    });
    if (records.get(name)?.batches !== undefined) {
      const keys = [...records.keys()].filter((key) => key.startsWith(`${name}[`));
      return [name, ...keys.sort((a, b) => a.length - b.length || (a < b ? -1 : 1))].map(view);
    }
    return [
      view(name),
      ...Array.from({ length: records.get(name)?.items ?? 0 }, (_, index) => view(itemKey(name, index))),
    ];
  });
}

export function describeWorkflow(
  { name, description, triggers = [] }: Workflow,
  { version, zone, schedule, author }: SavedRecord,
  now: Millis,
): WorkflowView {
  const nextAt = Math.min(...triggers.filter(isTimed).map((trigger) => nextAfter(trigger, now, zone)));
  return {
    name,
    version,
    description: schedule?.sentence ?? description ?? null,
    triggers: triggers.map((trigger) => describeTrigger(trigger, zone)),
    nextAt: nextAt === Infinity ? null : nextAt,
    author: author?.name ?? null,
  };
}

export function describeTrigger(
  { cron, every, at, timezone, file_stored: prefix, alert }: Trigger,
  zone: string,
): string {
  if (cron !== undefined) return `cron ${cron} (${timezone ?? zone})`;
  if (every !== undefined) return timingWords({ kind: 'interval', minutes: millisOf(every) / MINUTE });
  if (at !== undefined) return `at ${at}`;
  if (prefix !== undefined) return `a file is stored under ${prefix}`;
  return alert === undefined ? 'a node joins' : `alert ${alert}`;
}
