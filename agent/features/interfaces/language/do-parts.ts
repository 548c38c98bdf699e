/** Runs a plan of several parts for `robonet do`: one confirmation, then each part once the one before it is done. */
import type { AgentClient } from '#agent/api/client.ts';
import { confirmed } from '#agent/cli/confirm.ts';
import { someNames } from '#agent/cli/gathered.ts';
import { stagesOf, stepWords } from '#agent/features/work/workflows/public/plans/graph.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { afterEarlierSteps, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { caveatsOf } from './caveat.ts';
import { callIntent, type Plan } from './do-answer.ts';
import { runStages } from './do-stages.ts';
import { outlookOf, targetsOf } from './outlook.ts';
import type { Mesh } from './planner.ts';
import { changesSomething, type PlanReading } from './reading.ts';

export async function runParts(
  client: AgentClient,
  plan: Plan,
  parts: readonly PlanReading[],
  mesh: Mesh,
  features: readonly Feature[],
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const { output } = context;
  const changes = parts.some(changesSomething);
  const namesOf = (stage: Plan['steps']): readonly string[] => targetsOf(stage, mesh.status).map(({ name }) => name);
  const linesOf = ({ graph, intent }: PlanReading): readonly string[] => {
    if (intent !== undefined)
      return intent.command === undefined ? graph.map(stepWords) : [`robonet ${intent.command.join(' ')}`];
    return stagesOf(graph).flatMap((stage) => [...stage.map(stepWords), `targets     ${someNames(namesOf(stage))}`]);
  };
  const heading = `plan ${plan.id}: ${changes ? 'changes something' : 'reads only, changes nothing'}`;
  const lines = [heading, ...parts.flatMap(linesOf).map((line) => `  ${line}`)].map(printable);
  if (invocation.flag('plan')) {
    const targets = stagesOf(plan.steps).map(namesOf);
    const outlook = outlookOf(plan.steps, targets, mesh.lexicon.verbs);
    const stages = targets.filter((names) => names.length > 0).map((names) => ({ targets: names }));
    const risk = changes && outlook.risk === 'none' ? 'change' : outlook.risk;
    output.document('sentence', { ...plan, outlook: { ...outlook, risk }, ...(stages.length > 1 && { stages }) });
    output.line(...lines);
    return EXIT.ok;
  }
  const isReal = changes && !invocation.flag('dryRun');
  if (changes) output.note(...lines.map(output.notePalette.dim));
  if (isReal) await confirmed('run', plan.id, invocation, context);
  let exit: number = EXIT.ok;
  for (const [at, part] of parts.entries()) {
    const own = { ...plan, steps: part.graph };
    const running =
      part.intent === undefined
        ? runStages(client, own, caveatsOf(part), mesh, invocation, context, true)
        : callIntent(client, own, part.intent, mesh, features, invocation, context, {
            isLast: at === parts.length - 1,
          });
    const ended = await running.catch((error: unknown) => {
      throw isReal && at > 0 && isFault(error) ? afterEarlierSteps(error) : error;
    });
    if (ended !== EXIT.ok && changesSomething(part)) {
      if (at < parts.length - 1) output.note('The later steps did not run.');
      return ended;
    }
    if (exit === EXIT.ok) exit = ended;
  }
  if (!changes) output.note(output.notePalette.dim(heading));
  return exit;
}
