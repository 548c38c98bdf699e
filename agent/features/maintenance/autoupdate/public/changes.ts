/** The changes behind `auto-update app` and `auto-update nodes`. */
import * as z from 'zod';
import { defineChange, type Outcome, type Plan, type Runner } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { appScheduleInput, nodeScheduleInput, type RunResult, runResult, type Scheduled } from './schemas.ts';
import { stopped } from './errors.ts';

const now = z.boolean().default(false).describe('also run it now');

const waits = z.boolean().default(true).describe('with `now`, wait for the result');

interface Choices {
  readonly waits?: boolean;
  readonly isOff: boolean;
  readonly now: boolean;
}

/** The fields of the document `auto-update`. */
type Result = Omit<Scheduled, 'request'> & { readonly result: string | null };

export const timeOf = (at: number | null): string => (at === null ? 'never' : formatTimestamp(at));

export const scheduleApp = defineChange({
  name: 'autoupdate.schedule-app',
  summary: "Follow the tags of an app's images on a schedule.",
  method: 'autoupdate.schedule-app',
  input: appScheduleInput.extend({ now }),
  async plan(choices, { api }) {
    const { now: _, ...input } = choices;
    return planOf(await api.call('autoupdate.schedule-app', { ...input, dryRun: true }), choices, api);
  },
  async run(_, context) {
    const { now: _now, ...input } = context.input;
    return outcomeOf(await context.callApproved('autoupdate.schedule-app', input), context.input, context);
  },
});

export const scheduleNodes = defineChange({
  name: 'autoupdate.schedule-nodes',
  summary: "Update the nodes' packages on a schedule.",
  method: 'autoupdate.schedule-nodes',
  input: nodeScheduleInput.extend({ now, waits }),
  async plan(choices, { api }) {
    const { now: _, waits: _waits, ...input } = choices;
    return planOf(await api.call('autoupdate.schedule-nodes', { ...input, dryRun: true }), choices, api);
  },
  async run(_, context) {
    const { now: _now, waits: _waits, ...input } = context.input;
    return outcomeOf(await context.callApproved('autoupdate.schedule-nodes', input), context.input, context);
  },
});

export const changes = [scheduleApp, scheduleNodes];

async function planOf({ description, warnings }: Scheduled, choices: Choices, api: ApiCaller): Promise<Plan<null>> {
  const isUnheard = !choices.isOff && (await api.call('alerts.rules', {})).receivers.length === 0;
  const unheard = 'Alerts have no receiver, so nobody is notified of the results.';
  return {
    steps: [`${description}${choices.now ? ', starting now' : ''}`],
    warnings: isUnheard ? [...warnings, unheard] : warnings,
    resolved: null,
  };
}

async function outcomeOf(
  { workflow, description, nextAt, warnings }: Scheduled,
  choices: Choices,
  runner: Runner,
): Promise<Outcome<Result>> {
  const saved = { workflow, description, nextAt, warnings };
  const message = choices.isOff ? 'It has no schedule now.' : `The next scheduled run is at ${timeOf(saved.nextAt)}.`;
  if (!choices.now) return { message, result: { ...saved, result: null } };
  if (choices.waits === false) {
    await runner.api.call('workflows.run', { workflow });
    return { message: 'The update has started.', result: { ...saved, result: null } };
  }
  const { text, isIncomplete = false } = await runNow(saved.workflow, runner);
  const skipped = isIncomplete ? ['An offline server was not updated.'] : [];
  return { message, details: [`${text}.`], skipped, result: { ...saved, result: text } };
}

async function runNow(workflow: string, { api, output }: Runner): Promise<RunResult> {
  const { id } = await api.call('workflows.run', { workflow });
  output.note(
    'The schedule is saved. Updating continues if this command ends; `robonet auto-update list` shows its state.',
  );
  const views = await Array.fromAsync(api.stream('workflows.watch', { run: id, endOnly: true }));
  const step = views.at(-1)?.steps[0];
  if (step?.state !== 'succeeded') throw stopped(step?.note ?? `see \`robonet workflow show ${workflow}\``);
  const result = runResult.parse(step.output);
  if (result.isUndone === true) throw stopped(result.text);
  return result;
}
