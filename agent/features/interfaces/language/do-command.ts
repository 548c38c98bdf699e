/** `robonet do "a sentence"`: parse it, show the plan, and run it. */
import { createInterface } from 'node:readline/promises';
import { STRIKER_SKILL } from '#agent/features/work/forge/public/names.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { stepOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { caveatsOf } from './caveat.ts';
import { planChanges } from './change-plan.ts';
import { callIntent } from './do-answer.ts';
import { runParts } from './do-parts.ts';
import { runStages } from './do-stages.ts';
import { faultOf, interpret, loadMesh, warningsOf } from './planner.ts';
import { loadPrevious, savePrevious } from './previous-sentence.ts';
import { mayBeProposed } from './read-sentence.ts';
import { planId, type Rejection, storageFault } from './reading.ts';
import { bound } from './stage.ts';
import { asSchedule } from './wait.ts';

export async function doSentence(
  features: readonly Feature[],
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const api = bound(client, { signal });
  const mesh = await loadMesh(api, systemClock.wall());
  let sentence = invocation.arguments.join(' ');
  // A script's sentences do not depend on each other.
  const isDialogue = !output.json || process.stdin.isTTY;
  let reading = await interpret(sentence, mesh, features, api, isDialogue ? loadPrevious(invocation.env) : undefined);
  if (reading.kind === 'graph' && reading.sentence !== undefined) {
    sentence = reading.sentence;
    output.note(printable(`reading this as "${sentence}"`));
  }
  if (isDialogue) savePrevious(invocation.env, sentence);
  const model = invocation.text('model');
  const hasStriker = mesh.status.nodes.some(({ capabilities }) => capabilities?.skills.includes(STRIKER_SKILL));
  if ((model !== undefined || hasStriker) && mayBeProposed(sentence, reading, mesh.lexicon))
    reading =
      (await (await import('./model.ts')).propose({ sentence, around: mesh.lexicon, api, url: model }, context)) ??
      reading;
  if (reading.kind !== 'graph') {
    sentence = await choose(reading, context);
    savePrevious(invocation.env, sentence);
    reading = await interpret(sentence, mesh, features, api);
    if (reading.kind !== 'graph') throw faultOf(reading);
  }
  for (const [typed, read] of reading.corrections ?? []) output.note(printable(`reading "${typed}" as "${read}"`));
  for (const warning of await warningsOf(reading, api)) output.complain(printable(`${warning}.`));
  const { graph } = reading;
  const plan = { sentence, id: planId(reading), steps: graph };
  const path = invocation.text('save');
  const { steps, cautions, refusal } = await planChanges(reading, features, client);
  const isOneChangeNow = graph.length === 1 && path === undefined && !invocation.flag('plan');
  if (refusal !== undefined && isOneChangeNow) throw refusal;
  output.note(...steps.map(printable));
  output.complain(...cautions.map(printable));
  if (path !== undefined) {
    const fault = storageFault(reading);
    if (fault !== undefined) throw new Fault(ERROR_CODE.sentenceRefused, fault);
    const { saveWorkflow } = await import('#agent/features/work/workflows/public/save-plan.ts');
    return saveWorkflow(
      path,
      { sentence, steps: asSchedule(graph, systemClock.wall()) },
      context,
      invocation.flag('dryRun') || invocation.flag('plan'),
    );
  }
  if ((stepOf(graph, 'schedule') ?? stepOf(graph, 'wait')) !== undefined)
    return (await import('./do-schedule.ts')).keepSchedule(
      { client, ...plan, steps: asSchedule(graph, systemClock.wall()) },
      invocation,
      context,
    );
  if (reading.parts !== undefined) return runParts(client, plan, reading.parts, mesh, features, invocation, context);
  if (reading.intent !== undefined)
    return callIntent(client, plan, reading.intent, mesh, features, invocation, context);
  return runStages(client, plan, caveatsOf(reading), mesh, invocation, context);
}

/**
 * Lets the user pick one of the offered sentences at a terminal, and returns it. Without a terminal, throws an error
 * that lists the choices.
 */
async function choose(rejection: Rejection, { output, signal }: VerbContext): Promise<string> {
  const { message, choices } = rejection;
  if (choices.length === 0 || output.json || !process.stdin.isTTY || !output.noteInteractive) throw faultOf(rejection);
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  try {
    const prompt = [message, ...choices.map((choice, at) => `  ${String(at + 1)}. ${choice}`)]
      .map(printable)
      .join('\n');
    const chosen =
      choices[Number(await lines.question(`${prompt}\nType a number, or press Enter to cancel: `, { signal })) - 1];
    if (chosen === undefined) throw faultOf({ ...rejection, choices: [] });
    return chosen;
  } finally {
    lines.close();
  }
}
