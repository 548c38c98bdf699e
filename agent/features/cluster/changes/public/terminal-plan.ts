/** Prints a plan in the terminal, and asks for its confirmation. */
import type { AgentClient } from '#agent/api/client.ts';
import { approvalText } from '#agent/features/cluster/approvals/public/approval.ts';
import { confirm } from '#agent/features/cluster/approvals/public/prompt.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { type DeclaredError, Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { dryRunLines, lossTextOf, type ShownPlan, warningsOf } from './wording.ts';

/**
 * When a command asks for confirmation:
 * - `always`: a script must pass `--yes`.
 * - `if-warned`: asks a person at a terminal if the plan has warnings. A script needs no `--yes`.
 * - A function replaces the question, even with `--yes`, and throws to refuse.
 */
export type Asking<Plan> =
  | 'always'
  | 'if-warned'
  | ((plan: Plan, invocation: Invocation, context: VerbContext) => Promise<void>);

interface Question<Plan> {
  readonly client: AgentClient;
  readonly asks: Asking<Plan> | undefined;
  readonly lossError?: DeclaredError | undefined;
}

interface DryRunExtras {
  /** The plan's ID, for `--confirm`. */
  readonly id?: string | undefined;
  /** Lines that only the JSON document lists, after the steps. */
  readonly details?: readonly string[] | undefined;
}

export async function printDryRun(
  plan: ShownPlan,
  client: AgentClient,
  context: VerbContext,
  { id, details = [] }: DryRunExtras = {},
): Promise<ExitCode> {
  const { output } = context;
  const { steps, losses = [] } = plan;
  const warnings = warningsOf(plan);
  // A folder can have more files than a call can have arguments.
  for (const step of dryRunLines(plan)) output.line(printable(step));
  printLosses(plan, context);
  output.line(...[...warnings, ...(await approvalLines(plan, client, context))].map(printable));
  output.document('dry-run', {
    would: [...steps, ...details],
    ...(warnings.length > 0 && { warnings }),
    ...(losses.length > 0 && { losses }),
    ...(id !== undefined && { id }),
  });
  return EXIT.ok;
}

/**
 * Prints a plan and asks for confirmation where that is needed. Throws unless the plan may run. A plan without a
 * question, a warning or a loss is not printed. Returns whether it may have waited for a person's answer.
 */
export async function confirmPlan<Plan extends ShownPlan>(
  plan: Plan,
  { client, asks, lossError }: Question<Plan>,
  invocation: Invocation,
  context: VerbContext,
): Promise<boolean> {
  const { output, signal } = context;
  const warnings = warningsOf(plan);
  const lossText = lossTextOf(plan);
  const isConfirmed = invocation.flag('yes');
  const asksAboutLosses = lossText !== undefined && !isConfirmed && typeof asks !== 'function';
  if (asksAboutLosses && !process.stdin.isTTY)
    throw new Fault(lossError ?? ERROR_CODE.wouldLoseData, printable(lossText), {
      next: printable(`${plan.lossAdvice ?? ''} To go on without the data, add --yes.`.trim()),
      losses: plan.losses,
    });
  const hasQuestion = plan.steps.length > 0 && asks !== undefined && asks !== 'if-warned';
  if (!hasQuestion && warnings.length === 0 && lossText === undefined) return false;
  output.note(...plan.steps.map((step) => printable(`About to ${step}.`)));
  printLosses(plan, context);
  output.note(...[...warnings, ...(await approvalLines(plan, client, context))].map(printable));
  if (plan.steps.length === 0) return false;
  if (typeof asks === 'function') {
    await asks(plan, invocation, context);
    return !isConfirmed && process.stdin.isTTY;
  }
  const isAtTerminal = process.stdin.isTTY && output.interactive && output.noteInteractive;
  const needsAnswer = asks === 'always' || asksAboutLosses || (asks === 'if-warned' && isAtTerminal);
  if (!needsAnswer || isConfirmed) return false;
  await confirm(signal);
  return true;
}

/** Prints the data that a plan loses, even with `--quiet` or `--json`. */
function printLosses(plan: ShownPlan, { output }: VerbContext): void {
  const lossText = lossTextOf(plan);
  if (lossText === undefined) return;
  output.complain(printable(`${lossText}.`));
  if (plan.lossAdvice !== undefined) output.note(printable(plan.lossAdvice));
}

async function approvalLines({ approval }: ShownPlan, client: AgentClient, context: VerbContext): Promise<string[]> {
  return approval === undefined ? [] : [await approvalText(client, approval, context)];
}
