/** Handles a sentence with a schedule: shows the draft, asks for confirmation, and saves the schedule. */
import type { AgentClient } from '#agent/api/client.ts';
import { confirmed } from '#agent/cli/confirm.ts';
import { someNames } from '#agent/cli/gathered.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { type Graph, stepOf, stepWords } from '#agent/features/work/workflows/public/plans/graph.ts';
import { scheduledWorkflow } from '#agent/features/work/workflows/public/from-plan.ts';
import { localTime, planWords } from '#agent/features/work/workflows/public/schedule-words.ts';
import type { Draft } from '#agent/features/work/workflows/public/schedule-draft.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { HOUR, MINUTE } from '#core/time/time.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import { costWords, outlookOf } from './outlook.ts';
import { isStorable } from './wait.ts';

/** A parsed sentence with its plan, and the client that saves the schedule. */
export interface ScheduledPlan {
  readonly client: AgentClient;
  readonly sentence: string;
  readonly id: string;
  readonly steps: Graph;
}

export async function keepSchedule(
  { client, sentence, id, steps }: ScheduledPlan,
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const { output, signal } = context;
  if (!isStorable(steps)) return keepWorkflow({ client, sentence, id, steps }, invocation, context);
  const draft = await client.call('schedule-draft', { steps }, { signal });
  const lines = draftLines(id, steps, draft);
  if (invocation.flag('plan')) {
    output.document('sentence', { sentence, id, steps, draft });
    output.line(...lines);
    return EXIT.ok;
  }
  const step = `save this schedule and run it next at ${localTime(draft.nextAt)}: ${planWords(steps)}`;
  const run = async (): Promise<ExitCode> => {
    output.note(...lines.map(output.notePalette.dim));
    await confirmed('schedule', id, invocation, context);
    const kept = await client.call('schedule-add', { sentence, steps }, { signal });
    output.document('schedule', kept);
    output.line(
      `Scheduled as ${kept.id.slice(0, 8)}: ${kept.when}, next at ${localTime(kept.nextAt)}. See its results with \`robonet schedule\`.`,
    );
    return EXIT.ok;
  };
  return runLocalChange({ plan: { steps: [step] }, run }, invocation, context);
}

async function keepWorkflow(
  { client, sentence, id, steps }: ScheduledPlan,
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const { output, signal } = context;
  const definition = scheduledWorkflow(sentence, steps);
  const lines = [`plan ${id}: changes something on a schedule`, ...steps.map((step) => `  ${stepWords(step)}`)].map(
    printable,
  );
  const [problem] = await client.call('workflows.check', { definition }, { signal });
  if (problem !== undefined)
    throw new Fault(ERROR_CODE.sentenceRefused, `this cannot be scheduled: ${problem.text}`, {
      next: 'Say it without its time to run it now.',
    });
  if (invocation.flag('plan')) {
    output.document('sentence', { sentence, id, steps, outlook: { ...outlookOf(steps, []), risk: 'change' } });
    output.line(...lines);
    return EXIT.ok;
  }
  await client.call('workflows.apply', { definition, dryRun: true }, { signal });
  const step = `save the workflow ${definition.name}: ${planWords(steps)}`;
  const run = async (): Promise<ExitCode> => {
    output.note(...lines.map(output.notePalette.dim));
    await confirmed('schedule', id, invocation, context);
    const { name, nextAt } = await client.call('workflows.apply', { definition }, { signal });
    const answer = `Saved as the workflow ${name}${nextAt === null ? '' : `, next at ${localTime(nextAt)}`}. \`robonet workflow remove ${name}\` ends it.`;
    output.document('sentence', { sentence, id, steps, answer });
    output.line(answer);
    return EXIT.ok;
  };
  return runLocalChange({ plan: { steps: [step] }, run }, invocation, context);
}

/** Whether the schedule runs more times an hour than voters approve commands automatically. */
function isOften(steps: Graph): boolean {
  const timing = stepOf(steps, 'schedule')?.timing;
  return timing?.kind === 'interval' && HOUR / (timing.minutes * MINUTE) > APPROVAL_LIMITS.approvedPerHourMax;
}

function draftLines(
  id: string,
  steps: Graph,
  { nextAt, targets, risk, needed, voters, asksOthers }: Draft,
): readonly string[] {
  const isOrder = stepOf(steps, 'act') !== undefined;
  const each = `${String(needed)} of ${String(voters)} voters must be online to approve each run`;
  const approval =
    needed === null ? 'the mesh has too few voters to approve it' : asksOthers ? each : 'no further approval is needed';
  return [
    `plan ${id}: ${isOrder ? 'changes nodes on a schedule' : 'reads only, changes nothing'}`,
    ...steps.map((step) => `  ${stepWords(step)}`),
    `  cost        each time ${costWords(outlookOf(steps, [targets]))}`,
    `  next        ${localTime(nextAt)}`,
    `  targets     ${someNames(targets)}${stepOf(steps, 'filter') === undefined && stepOf(steps, 'rank') === undefined ? '' : ', if they match at that time'}`,
    `  risk        ${risk}${isOrder ? `; ${approval}` : ': read-only'}`,
    ...(isOrder && asksOthers && isOften(steps)
      ? [
          `              voters approve ${String(APPROVAL_LIMITS.approvedPerHourMax)} commands an hour automatically; further ones need manual approval`,
        ]
      : []),
  ].map(printable);
}
