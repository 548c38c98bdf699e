/** `robonet do "a sentence"`: parse it, show the plan, and run it. */
import { createInterface } from 'node:readline/promises';
import type { AgentClient } from '#agent/api/client.ts';
import { confirmed } from '#agent/cli/confirm.ts';
import { STRIKER_SKILL } from '#agent/features/forge/names.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { someNames } from '#agent/cli/gathered.ts';
import { type Graph, stagesOf, stepOf, stepsOf, stepWords } from '#agent/features/plans/graph.ts';
import { executePlan } from '#agent/features/workflows/execute-plan.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { afterEarlierSteps, Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { callIntent, printAnswer, type StageRun } from './do-answer.ts';
import { costWords, outlookOf, targetsOf } from './outlook.ts';
import { faultOf, interpret, loadMesh, type Mesh } from './planner.ts';
import { loadPrevious, savePrevious } from './previous-sentence.ts';
import { mayBeProposed } from './read-sentence.ts';
import { planId, type Rejection } from './reading.ts';
import { bound, conclude } from './stage.ts';
import { asSchedule } from './wait.ts';
import { summaryOf } from './wording.ts';

export async function doSentence(features: readonly Feature[], invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const api = bound(client, { signal });
  const mesh = await loadMesh(api, Date.now());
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
    reading = (await (await import('./model.ts')).propose({ sentence, around: mesh.lexicon, api, url: model }, context)) ?? reading;
  if (reading.kind !== 'graph') {
    sentence = await choose(reading, context);
    savePrevious(invocation.env, sentence);
    reading = await interpret(sentence, mesh, features, api);
    if (reading.kind !== 'graph') throw faultOf(reading);
  }
  for (const [typed, read] of reading.corrections ?? []) output.note(printable(`reading "${typed}" as "${read}"`));
  const { graph } = reading;
  const plan = { sentence, id: planId(reading), steps: graph };
  const path = invocation.text('save');
  if (path !== undefined) {
    const { saveWorkflow } = await import('#agent/features/workflows/save-plan.ts');
    return saveWorkflow(
      path,
      { sentence, steps: stepOf(graph, 'wait') === undefined ? graph : asSchedule(graph, Date.now()) },
      context,
      invocation.flag('dryRun') || invocation.flag('plan'),
    );
  }
  if (reading.intent !== undefined) return callIntent(client, plan, reading.intent, mesh, features, invocation, context);
  if ((stepOf(graph, 'schedule') ?? stepOf(graph, 'wait')) !== undefined)
    return (await import('./do-schedule.ts')).keepSchedule({ client, ...plan, steps: asSchedule(graph, Date.now()) }, invocation, context);
  return runNow(client, plan, reading.isAboutPast === true, mesh, invocation, context);
}

async function runNow(
  client: AgentClient,
  plan: { readonly sentence: string; readonly id: string; readonly steps: Graph },
  isAboutPast: boolean,
  mesh: Mesh,
  invocation: Invocation,
  context: VerbContext,
): Promise<ExitCode> {
  const { output, signal } = context;
  const stages = stagesOf(plan.steps);
  const heading = `plan ${plan.id}: ${effectOf(plan.steps)}`;
  const stepLines = (stage: Graph): readonly string[] => stage.map((step) => `  ${stepWords(step)}`);
  let targets: readonly (readonly string[])[];
  try {
    targets = stages.map((stage) => targetsOf(stage, mesh.status).map(({ name }) => name));
  } catch (error) {
    if (isFault(error, 'RN-TASK-001')) output.note(...[heading, ...stepLines(plan.steps), '  targets     no node matches'].map(printable));
    throw error;
  }
  const outlook = outlookOf(plan.steps, targets, mesh.lexicon.verbs);
  const isNarrowed = (stage: Graph): boolean => stage.some((step) => step.kind === 'filter' || (step.kind === 'rank' && step.of === undefined));
  const lines = [
    heading,
    ...stages.flatMap((stage, at) => [...stepLines(stage), `  targets     ${someNames(targets[at] ?? [])}${isNarrowed(stage) ? ', if they match' : ''}`]),
    `  cost        ${costWords(outlook)}`,
    `  risk        ${outlook.risk}`,
  ].map(printable);
  if (invocation.flag('plan')) {
    output.document('sentence', { ...plan, outlook, ...(stages.length > 1 && { stages: targets.map((names) => ({ targets: names })) }) });
    output.line(...lines);
    return EXIT.ok;
  }
  const isReadOnly = stepOf(plan.steps, 'act') === undefined;
  if (!isReadOnly) output.note(...lines.map(output.notePalette.dim));
  let confirmation: Promise<void> | undefined;
  const confirm = (action: string): Promise<void> => (confirmation ??= confirmed(action, plan.id, invocation, context));
  let exit: ExitCode = EXIT.ok;
  let run: StageRun;
  let hasActed = false;
  await executePlan(plan.steps, {
    query: async (stage) => {
      const conclusion = await conclude(stage, mesh, bound(client, { signal }));
      run = { client, plan, stage, mesh, conclusion };
      const ended =
        stepOf(stage, 'act') === undefined ? await printAnswer(run, context, isAboutPast) : (await import('./do-act.ts')).reportTargets(run, context);
      if (exit === EXIT.ok) exit = ended;
      return (conclusion.found ?? targetsOf(stage, mesh.status)).map(({ name }) => name);
    },
    act: async (_, act) => {
      const isDryRun = invocation.flag('dryRun');
      const ended = await (await import('./do-act.ts')).runAction(act, run, { confirm, isDryRun }, context).catch((error: unknown) => {
        throw isFault(error) ? inSentence(error, hasActed) : error;
      });
      hasActed = !isDryRun;
      if (ended !== EXIT.ok) exit = ended;
      return ended === EXIT.ok;
    },
  });
  if (isReadOnly)
    output.note(output.notePalette.dim(printable(`${heading} (${summaryOf(plan.steps, targets, mesh.lexicon.verbs).slice(0, -1).replace(/^C/, 'c')})`)));
  return exit;
}

/** The fault of one step, reworded for the whole sentence, which has no --on. */
function inSentence(fault: Fault, hasActed: boolean): Fault {
  const next = fault.next.includes('--on') ? 'Check the names in the sentence, or name other nodes.' : fault.next;
  const reworded = new Fault(fault, fault.message, { next, cause: fault });
  return hasActed ? afterEarlierSteps(reworded) : reworded;
}

function effectOf(graph: Graph): string {
  const acts = stepsOf(graph, 'act');
  if (acts.length === 0) return 'reads only, changes nothing';
  return acts.every(({ action }) => action === 'fetch-file') ? 'writes files to this folder, changes no node' : 'changes nodes';
}

/** At a terminal, the user picks one of the choices. Otherwise they are part of the error. */
async function choose(rejection: Rejection, { output, signal }: VerbContext): Promise<string> {
  const { message, choices } = rejection;
  if (choices.length === 0 || output.json || !process.stdin.isTTY || !output.noteInteractive) throw faultOf(rejection);
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  try {
    const prompt = [message, ...choices.map((choice, at) => `  ${String(at + 1)}. ${choice}`)].map(printable).join('\n');
    const chosen = choices[Number(await lines.question(`${prompt}\nType a number, or press Enter to cancel: `, { signal })) - 1];
    if (chosen === undefined) throw faultOf({ ...rejection, choices: [] });
    return chosen;
  } finally {
    lines.close();
  }
}
