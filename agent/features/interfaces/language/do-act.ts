/** Runs an action for `robonet do`: preview, confirmation, approval. */
import { reportMissing } from '#agent/cli/gathered.ts';
import { carryOut, preview, sayPlan, showPlan } from '#agent/features/work/actions/public/run-action.ts';
import { ERRANDS } from '#agent/features/work/actions/public/errands.ts';
import { named } from '#agent/features/work/workflows/public/plans/verbs.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { answerOf } from './answer.ts';
import type { StageRun } from './do-answer.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { targetsOf } from './outlook.ts';
import type { Act } from './parse-order.ts';
import { actionTargets, queryOf } from './stage.ts';

interface Consent {
  readonly isDryRun: boolean;
  /** Asks once for the whole plan. Rejects if the user declines. */
  confirm(action: string): Promise<void>;
}

/** Prints which nodes the action skips, or that no node matches, and returns the exit code. */
export function reportTargets(run: StageRun, context: VerbContext): ExitCode {
  const { plan, stage, mesh, conclusion } = run;
  const { output } = context;
  const exit = reportMissing(output, 1, [], [...conclusion.failed, ...conclusion.silent]);
  if (conclusion.found?.length === 0) {
    const answer = answerOf(stage, conclusion, mesh.lexicon.verbs).replace(/\.$/, ', so nothing was done.');
    output.line(printable(answer));
    output.document('sentence', { ...plan, answer, nodes: [], unknown: conclusion.unknown });
    return exit;
  }
  const offline = actionTargets(stage, mesh, conclusion).offline.map((name) => ({ name, why: 'offline' }));
  for (const { name, why } of [...conclusion.unknown, ...offline])
    output.note(`${output.notePalette.warn('skipped')} ${printable(`${name}: ${why}`)}`);
  return exit;
}

export async function runAction(
  { action, words }: Act,
  { client, plan, stage, mesh, conclusion }: StageRun,
  { confirm, isDryRun }: Consent,
  context: VerbContext,
): Promise<ExitCode> {
  const reason = plan.sentence.slice(0, LIMITS.reasonCharactersMax);
  const errand = named(ERRANDS, action);
  if (errand !== undefined) {
    const { CARRIERS } = await import('./do-errand.ts');
    const nodes = conclusion.found ?? targetsOf(stage, mesh.status);
    return CARRIERS[errand.name](
      { client, query: queryOf(stage), nodes, words, reason, dryRun: isDryRun, confirm: () => confirm(action) },
      context,
    );
  }
  const { needs, on } = actionTargets(stage, mesh, conclusion);
  const request = { action, words, needs, on, reason };
  const previewed = await preview(client, request, context);
  if (isDryRun) return sayPlan(previewed, context);
  showPlan(previewed, context);
  await confirm(action);
  return carryOut(client, request, previewed, context);
}
