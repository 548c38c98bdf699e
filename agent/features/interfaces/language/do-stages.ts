/** Runs the stages on machines for `robonet do`. */
import type { AgentClient } from '#agent/api/client.ts';
import { confirmed } from '#agent/cli/confirm.ts';
import { someNames } from '#agent/cli/gathered.ts';
import { type Graph, stagesOf, stepOf, stepsOf, stepWords } from '#agent/features/work/workflows/public/plans/graph.ts';
import { executePlan } from '#agent/features/work/workflows/public/execute-plan.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { afterEarlierSteps, Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { type Plan, printAnswer, type StageRun } from './do-answer.ts';
import { costWords, outlookOf, targetsOf } from './outlook.ts';
import type { Mesh } from './planner.ts';
import { bound, conclude } from './stage.ts';
import { stagePhrases } from './wording.ts';

/**
 * Runs the stages of a plan on its nodes, and returns the exit code. `isPart` is true if they belong to a larger plan
 * that was confirmed as a whole.
 */
export async function runStages(
  client: AgentClient,
  plan: Plan,
  caveats: readonly string[],
  mesh: Mesh,
  invocation: Invocation,
  context: VerbContext,
  isPart = false,
): Promise<ExitCode> {
  const { output, signal } = context;
  const stages = stagesOf(plan.steps);
  const heading = `plan ${plan.id}: ${effectOf(plan.steps)}`;
  const stepLines = (stage: Graph): readonly string[] => stage.map((step) => `  ${stepWords(step)}`);
  let targets: readonly (readonly string[])[];
  try {
    targets = stages.map((stage) => targetsOf(stage, mesh.status).map(({ name }) => name));
  } catch (error) {
    if (isFault(error, ERROR_CODE.noNodeMeetsRequirements))
      output.note(...[heading, ...stepLines(plan.steps), '  targets     no node matches'].map(printable));
    throw error;
  }
  const outlook = outlookOf(plan.steps, targets, mesh.lexicon.verbs);
  const isNarrowed = (stage: Graph): boolean =>
    stage.some((step) => step.kind === 'filter' || (step.kind === 'rank' && step.of === undefined));
  const lines = [
    heading,
    ...stages.flatMap((stage, at) => [
      ...stepLines(stage),
      `  targets     ${someNames(targets[at] ?? [])}${isNarrowed(stage) ? ', if they match' : ''}`,
    ]),
    `  cost        ${costWords(outlook)}`,
    `  risk        ${outlook.risk}`,
  ].map(printable);
  if (invocation.flag('plan')) {
    output.document('sentence', {
      ...plan,
      outlook,
      ...(stages.length > 1 && { stages: targets.map((names) => ({ targets: names })) }),
    });
    output.line(...lines);
    return EXIT.ok;
  }
  const isReadOnly = stepOf(plan.steps, 'act') === undefined;
  if (!isReadOnly && !isPart) output.note(...lines.map(output.notePalette.dim));
  let confirmation = isPart ? Promise.resolve() : undefined;
  const confirm = (action: string): Promise<void> => {
    confirmation ??= confirmed(action, plan.id, invocation, context);
    return confirmation;
  };
  let exit: ExitCode = EXIT.ok;
  let run: StageRun;
  let hasActed = false;
  await executePlan(plan.steps, {
    query: async (stage) => {
      const conclusion = await conclude(stage, mesh, bound(client, { signal }));
      run = { client, plan, stage, mesh, conclusion };
      const ended =
        stepOf(stage, 'act') === undefined
          ? await printAnswer(run, context, caveats)
          : (await import('./do-act.ts')).reportTargets(run, context);
      if (exit === EXIT.ok) exit = ended;
      return (conclusion.found ?? targetsOf(stage, mesh.status)).map(({ name }) => name);
    },
    act: async (_, act) => {
      const isDryRun = invocation.flag('dryRun');
      const ended = await (
        await import('./do-act.ts')
      )
        .runAction(act, run, { confirm, isDryRun }, context)
        .catch((error: unknown) => {
          throw isFault(error) ? inSentence(error, hasActed) : error;
        });
      hasActed = !isDryRun;
      if (ended !== EXIT.ok) exit = ended;
      return ended === EXIT.ok;
    },
  });
  if (isReadOnly && !isPart)
    output.note(
      output.notePalette.dim(
        printable(`${heading} (${stagePhrases(plan.steps, targets, mesh.lexicon.verbs).join('; then ')})`),
      ),
    );
  return exit;
}

/**
 * Rewords the error of one step for `robonet do`, which has no `--on` option. Mentions the earlier steps if any ran.
 */
function inSentence(fault: Fault, hasActed: boolean): Fault {
  const next = fault.next.includes('--on') ? 'Check the names in the sentence, or name other nodes.' : fault;
  const reworded = new Fault(fault, fault.message, { next, cause: fault });
  return hasActed ? afterEarlierSteps(reworded) : reworded;
}

function effectOf(graph: Graph): string {
  const acts = stepsOf(graph, 'act');
  if (acts.length === 0) return 'reads only, changes nothing';
  return acts.every(({ action }) => action === 'fetch-file')
    ? 'writes files to this folder, changes no node'
    : 'changes nodes';
}
