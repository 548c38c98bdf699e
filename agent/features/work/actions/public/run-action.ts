/** Previews and runs an action for the commands that do other work around it, `file put` and `do`. */
import type { AgentClient } from '#agent/api/client.ts';
import { outlook } from '#agent/features/cluster/approvals/public/approval.ts';
import { exitCodeOf, runnerOf } from '#agent/features/cluster/changes/public/terminal.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import { ACTION_LIMITS as LIMITS } from './limits.ts';
import { orderOf, performAction, stepsOf, summaryOf } from './perform-action.ts';
import type { ActAnswer, ActRequest } from './request.ts';
import { warningsOf } from '#agent/features/cluster/changes/public/wording.ts';
import { consequencesOfAction } from './action-consequences.ts';

interface Plan extends ActAnswer {
  /** The action as a phrase that can follow "Would". */
  readonly summary: string;
  readonly outlook: string;
  /** What the action does to whatever depends on its nodes, as whole sentences. */
  readonly warnings: readonly string[];
}

/** `--dry-run`: prints the request and each node's preview. */
export function sayPlan(plan: Plan, { output }: Pick<VerbContext, 'output'>): ExitCode {
  output.line(
    printable(`Would ${plan.summary}. ${plan.outlook}`),
    ...plan.targets.map(({ name, text }) => printable(`  ${name}: ${text}`)),
    ...plan.warnings.map(printable),
  );
  output.document('dry-run', { would: stepsOf(plan), ...(plan.warnings.length > 0 && { warnings: plan.warnings }) });
  return EXIT.ok;
}

/**
 * Previews an action on its targets and checks whether the mesh can approve it, for both a dry run and the real
 * command.
 */
export async function preview(
  client: AgentClient,
  request: Omit<ActRequest, 'dryRun'>,
  context: VerbContext,
): Promise<Plan> {
  const { output, signal } = context;
  const plan = await client.call('act', { ...request, dryRun: true }, { signal, timeoutMs: 2 * LIMITS.lookMsMax });
  for (const { name, why } of plan.left)
    output.note(`${output.notePalette.warn('skipped')} ${printable(`${name}: ${why}`)}`);
  const consequences = await consequencesOfAction(client, plan.action, plan.targets);
  const warnings = warningsOf({ steps: [], consequences });
  return {
    ...plan,
    warnings,
    summary: summaryOf(plan),
    outlook: await outlook(client, orderOf(plan, request.words), context),
  };
}

/** Lists the targets in execution order. */
export function showPlan(plan: Plan, { output }: Pick<VerbContext, 'output'>): void {
  const rows = plan.targets.map(({ name, voter, text }, place) => [
    String(place + 1),
    printable(name),
    voter ? 'voter' : '',
    printable(text),
  ]);
  const table = renderTable(['STEP', 'NODE', '', 'NOW'], rows, output.notePalette.dim);
  output.note(printable(`About to ${plan.summary}. ${plan.outlook}`), ...table, ...plan.warnings.map(printable));
}

/** Requests exactly the plan that was shown, and waits until it finishes. */
export async function carryOut(
  client: AgentClient,
  request: Omit<ActRequest, 'dryRun'>,
  plan: ActAnswer,
  context: VerbContext,
): Promise<ExitCode> {
  const { output } = context;
  const omissions: string[] = [];
  const onOmission = (text: string): void => void omissions.push(`Not done: ${text}.`);
  const runner = runnerOf(client, context);
  const operate: typeof runner.operate = (kind, input) => runner.operate(kind, input, { onOmission });
  const { message, details = [], skipped = [], result } = await performAction(request, plan, { ...runner, operate });
  if (result !== undefined) output.document('action', result);
  output.line(...[message, ...details].map((line) => printable(line)));
  const shortfalls = [...omissions, ...skipped];
  output.note(...shortfalls.map((line) => printable(line)));
  return exitCodeOf({ message, skipped: shortfalls });
}
