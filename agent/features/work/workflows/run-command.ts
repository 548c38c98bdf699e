/** The commands that read or control runs and saved workflows. */
import { clientFor } from '#agent/cli/connection.ts';
import { approveHighRiskCommand } from '#agent/features/cluster/changes/public/high-risk-command.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { type ExitCode, EXIT } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration, formatRelative } from '#core/terminal/duration.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import { cancelRun } from './changes.ts';
import { adoptWorkflow, restoreWorkflow } from './public/saved-changes.ts';
import { exitCodeOfRun, following, followRun, printRun } from './follow-run.ts';
import { grantFor } from './grant-command.ts';
import { zonedTime } from './public/schedule-words.ts';

const RUNS_SHOWN = 20;

export async function listWorkflows(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const { workflows, runs } = await clientFor(invocation).call(
    'workflows.list',
    { name: invocation.argument(0) },
    { signal },
  );
  output.document('workflow-list', { workflows, runs });
  const table = (headings: readonly string[], rows: readonly string[][]): readonly string[] =>
    rows.length === 0
      ? []
      : renderTable(
          headings,
          rows.map((row) => row.map(printable)),
          output.palette.dim,
        );
  const shown = runs.filter(({ state }, index) => index < RUNS_SHOWN || state === 'running');
  output.line(
    ...table(
      ['WORKFLOW', 'TRIGGERS', 'NEXT', 'DESCRIPTION'],
      workflows.map(({ name, triggers, nextAt, description }) => [
        name,
        triggers.join(', ') || '-',
        nextAt === null ? '-' : zonedTime(nextAt),
        description ?? '',
      ]),
    ),
    ...workflows.flatMap(({ name, skipped }) =>
      skipped === undefined
        ? []
        : printable(
            `${name}: ${String(skipped.count)} skipped, last at ${zonedTime(skipped.at)}, because ${skipped.why}`,
          ),
    ),
    ...(workflows.length > 0 && runs.length > 0 ? [''] : []),
    ...table(
      ['RUN', 'WORKFLOW', 'STATE', 'TRIGGER', 'STARTED', 'TIME'],
      shown.map(({ id, workflow, state, trigger, startedAt, endedAt }) => [
        id,
        workflow,
        state,
        trigger.kind,
        formatRelative(startedAt, systemClock.wall()),
        endedAt === null ? '' : formatDuration(endedAt - startedAt),
      ]),
    ),
  );
  if (shown.length < runs.length)
    output.note(`${String(runs.length - shown.length)} older runs are not shown; name a workflow, or use --json`);
  if (workflows.length + runs.length === 0)
    output.line('no workflows or runs; start one with `robonet workflow run FILE`');
  return undefined;
}

export async function showRun(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const client = clientFor(invocation);
  const run = await client.call('workflows.show', { run: invocation.argument(0) ?? '' }, { signal: context.signal });
  const shown = invocation.flag('watch') ? await followRun(client, run.id, context) : run;
  context.output.document('workflow-run', shown);
  printRun(shown, context.output);
  return exitCodeOfRun(shown);
}

export async function printLogs(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const logs = clientFor(invocation).stream(
    'workflows.logs',
    { run: invocation.argument(0) ?? '', step: invocation.argument(1) },
    { signal },
  );
  let heading = '';
  let isLineOpen = false;
  for await (const log of logs) {
    output.document('workflow-log', log);
    const source = `== ${log.step}${log.attempt > 1 ? `, attempt ${String(log.attempt)}` : ''}${log.node === null ? '' : ` on ${printable(log.node)}`}`;
    if (source !== heading) output.line(`${isLineOpen ? '\n' : ''}${output.palette.dim(source)}`);
    output.passOn('stdout', Buffer.from(output.interactive ? log.text.replaceAll(/[^\n\t]+/g, printable) : log.text));
    heading = source;
    isLineOpen = !log.text.endsWith('\n');
    await output.drained(signal);
  }
  if (isLineOpen) output.line('');
  if (heading === '') output.note('no output');
  return undefined;
}

export function cancel(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const input = { run: invocation.argument(0) ?? '' };
  return runChange(following(cancelRun, invocation, context), input, invocation, context, {
    document: 'workflow-run',
    print: ({ result }) => result && printRun(result, context.output),
    exitCode(outcome) {
      const steps = outcome?.result?.steps ?? [];
      return steps.some(({ compensation }) => compensation?.state === 'failed') ? EXIT.partlyFailed : EXIT.ok;
    },
  });
}

/**
 * Runs `workflow adopt` or `workflow restore`. A grant for the workflow's steps is requested after the change, because
 * it is for the saved version.
 */
export function takeOver(how: 'adopt' | 'restore', invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const change = how === 'adopt' ? adoptWorkflow : restoreWorkflow;
  const run: typeof change.run = async (resolved, runContext) => {
    const outcome = await change.run(resolved, runContext);
    const grant = await grantFor({ workflow: outcome.result?.version ?? '', isSaved: true }, invocation, context);
    if (grant !== undefined) await approveHighRiskCommand(grant, invocation, context);
    return outcome;
  };
  const input = { name: invocation.argument(0) ?? '' };
  return runChange({ ...change, run }, input, invocation, context, { document: 'workflow' });
}
