/** The commands that take a workflow file: `check`, `run`, `apply` and `retry`. */
import { statSync } from 'node:fs';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import type { TerminalOptions } from '#agent/features/cluster/changes/public/terminal.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { systemTimeZone, zoneOffset } from '#core/node/time-zone.ts';
import { retryRun, startRun } from './changes.ts';
import { saveWorkflow } from './public/saved-changes.ts';
import { checkInputs } from './public/check.ts';
import type { RunView } from './contract.ts';
import type { Workflow } from './public/definition.ts';
import { errors } from './public/errors.ts';
import { exitCodeOfRun, following, printRun } from './follow-run.ts';
import { runWithGrant } from './grant-command.ts';
import { graphOf } from './public/graph.ts';
import { isTimed, nextTimes } from './public/timing.ts';
import { describeTrigger } from './views.ts';
import { readWorkflowFile, workflowJsonSchema } from './public/workflow-file.ts';

const TIMES_SHOWN = 5;

export async function checkFile(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const path = invocation.argument(0) ?? '';
  const { workflow, warnings, refuse } = readWorkflowFile(path);
  output.note(...warnings);
  if (invocation.texts('input').length > 0) refuse(checkInputs(workflow, inputsOf(invocation)));
  const problems = await clientFor(invocation)
    .call('workflows.check', { definition: workflow, inputs: inputsOf(invocation) }, { signal })
    .catch((error: unknown) => {
      if (!isFault(error, ERROR_CODE.agentNotRunning)) throw error;
      return null;
    });
  refuse(problems ?? []);
  const steps = graphOf(workflow).map(({ name, after }) => ({ name, after }));
  const triggers = (workflow.triggers ?? []).filter(isTimed).map((trigger) => ({
    trigger: describeTrigger(trigger, systemTimeZone()),
    timezone: trigger.timezone ?? systemTimeZone(),
    next: nextTimes(trigger, systemClock.wall(), systemTimeZone(), TIMES_SHOWN),
  }));
  output.document('workflow-check', {
    definition: workflow,
    steps,
    meshChecked: problems !== null,
    triggers,
    warnings,
  });
  output.line(
    `${path} is valid`,
    ...steps.map(({ name, after }) => `  ${name}${after.length === 0 ? '' : ` ← ${after.join(', ')}`}`),
  );
  for (const { trigger, timezone, next } of triggers)
    output.line(
      `${trigger}: ${next.length === 0 ? 'that time has passed' : 'next runs'}`,
      ...next.map((at) => `  ${timeIn(timezone, at)}`),
    );
  output.note(
    ...checkInputs(workflow, inputsOf(invocation)).map(
      ({ path: [, name] }) => `a run needs --input ${String(name)}=VALUE`,
    ),
  );
  if (problems === null) output.note('no agent answers, so nodes, needs and methods were not checked');
  return undefined;
}

export async function runWorkflow(invocation: Invocation, context: VerbContext): Promise<number> {
  const client = clientFor(invocation);
  const given = invocation.argument(0) ?? '';
  const inputs = inputsOf(invocation);
  const isFile = /[./]/.test(given) || statSync(given, { throwIfNoEntry: false })?.isFile() === true;
  const workflow = isFile ? await load(given, client, context, inputs) : given;
  const input = { workflow, inputs };
  const definition =
    typeof workflow === 'string'
      ? (await client.call('workflows.run', { ...input, dryRun: true }, { signal: context.signal })).version
      : workflow;
  const change = following(startRun, invocation, context);
  const wanted = { workflow: definition, inputs, isSaved: false };
  return runWithGrant({ change, input, wanted, options: optionsOfRun(invocation) }, invocation, context);
}

export async function retry(invocation: Invocation, context: VerbContext): Promise<number> {
  const client = clientFor(invocation);
  const path = invocation.text('file');
  const definition = path === undefined ? undefined : await load(path, client, context);
  const input = {
    run: invocation.argument(0) ?? '',
    from: invocation.text('from'),
    definition,
    inputs: inputsOf(invocation),
  };
  const preview = await client.call('workflows.retry', { ...input, dryRun: true }, { signal: context.signal });
  const change = following(retryRun, invocation, context);
  const wanted = { workflow: definition ?? preview.version, inputs: preview.inputs, isSaved: false };
  return runWithGrant({ change, input, wanted, options: optionsOfRun(invocation) }, invocation, context);
}

export async function applyFile(invocation: Invocation, context: VerbContext): Promise<number> {
  const definition = await load(invocation.argument(0) ?? '', clientFor(invocation), context, {}, false);
  const wanted = { workflow: definition, isSaved: true };
  const options = { document: 'workflow' };
  return runWithGrant({ change: saveWorkflow, input: { definition }, wanted, options }, invocation, context);
}

export function printSchema({ output }: VerbContext): undefined {
  output.raw(`${JSON.stringify(workflowJsonSchema(), null, 2)}\n`);
  return undefined;
}

async function load(
  path: string,
  client: AgentClient,
  { output, signal }: VerbContext,
  inputs?: Record<string, string>,
  isComplete = true,
): Promise<Workflow> {
  const { workflow, warnings, refuse } = readWorkflowFile(path);
  output.note(...warnings);
  const problems = await client.call('workflows.check', { definition: workflow, inputs }, { signal });
  refuse([...problems, ...(inputs === undefined || !isComplete ? [] : checkInputs(workflow, inputs))]);
  return workflow;
}

function optionsOfRun(invocation: Invocation): TerminalOptions<RunView, RunView> {
  const document = 'workflow-run';
  if (!invocation.flag('detach'))
    return {
      document,
      print: ({ result }, { output }) => result && printRun(result, output),
      exitCode: (outcome) => outcome?.result && exitCodeOfRun(outcome.result),
    };
  return {
    document,
    print({ result }, { output }) {
      const id = result?.id ?? '';
      output.line(id);
      output.note(`follow it with \`robonet workflow show ${id} --watch\``);
    },
  };
}

/** Formats a time in a time zone, as in "Fri 2026-12-25 03:00 Europe/Berlin". */
function timeIn(timeZone: string, at: number): string {
  // The text is built without a locale, because the executable has locale data only for English.
  const local = new Date(at + zoneOffset(timeZone, at));
  return `${local.toUTCString().slice(0, 3)} ${local.toISOString().slice(0, 16).replace('T', ' ')} ${timeZone}`;
}

function inputsOf(invocation: Invocation): Record<string, string> {
  return Object.fromEntries(
    invocation.texts('input').map((text) => {
      const at = text.indexOf('=');
      if (at < 1)
        throw new Fault(errors.invalidWorkflow, `'${text}' is not an input`, { next: 'Write --input NAME=VALUE.' });
      return [text.slice(0, at), text.slice(at + 1)];
    }),
  );
}
