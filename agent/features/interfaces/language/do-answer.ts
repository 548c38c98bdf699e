/** Prints answers for `robonet do`: one sentence, then tables. */
import type { AgentClient } from '#agent/api/client.ts';
import { confirmed } from '#agent/cli/confirm.ts';
import { reportMissing } from '#agent/cli/gathered.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { nameOfCaller } from '#agent/features/cluster/approvals/public/signing.ts';
import { exitCodeOf, runLocalChange, runnerOf } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Conclusion } from '#agent/features/work/workflows/public/plans/conclusion.ts';
import { type Graph, stepOf, stepWords } from '#agent/features/work/workflows/public/plans/graph.ts';
import { conclusionDocument } from '#agent/features/work/workflows/public/plans/print-conclusion.ts';
import { anomalyLines, answerLines } from '#agent/features/work/queries/public/answer-lines.ts';
import { COMPARED_MIN } from '#agent/features/work/queries/public/compare.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { assert } from '#core/errors/assert.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import { answerOf, detailsOf } from './answer.ts';
import type { Mesh } from './planner.ts';
import { problemsFor } from './problems.ts';
import type { PlanReading } from './reading.ts';
import { securityLeads } from './security-answer.ts';
import { answerFor, awaitChange, bound, callByName, requestIn } from './stage.ts';
import { applyChange } from '#agent/features/cluster/changes/public/apply.ts';
import { findChange, planChange } from '#agent/features/cluster/changes/public/plan.ts';
import { outcomeText } from '#agent/features/cluster/changes/public/wording.ts';
import type { AskedChange } from '#agent/platform/contract/vocabulary.ts';

/** The call of such a sentence does not wait for the rollout, so the terminal runs the change instead. */
const DEPLOYMENT = 'services.deploy';

export interface Plan {
  readonly sentence: string;
  readonly id: string;
  readonly steps: Graph;
}

/** One stage of a plan, after its nodes have answered. */
export interface StageRun {
  readonly client: AgentClient;
  readonly plan: Plan;
  readonly stage: Graph;
  readonly mesh: Mesh;
  readonly conclusion: Conclusion;
}

export async function printAnswer(
  { client, plan, stage, mesh, conclusion }: StageRun,
  { output, signal }: VerbContext,
  caveats: readonly string[] = [],
): Promise<ExitCode> {
  const { verbs } = mesh.lexicon;
  const { answered, anomalies, failed, silent } = conclusion;
  const leads = [...caveats, ...securityLeads(plan.sentence, conclusion)];
  const answer = answerOf(stage, conclusion, verbs, await problemsFor(stage, bound(client, { signal })), leads);
  const count = Math.max(0, ...answered.map(({ answers }) => answers.length));
  output.document('sentence', { ...plan, answer, ...conclusionDocument(conclusion, verbs) });
  output.line(printable(answer));
  if (anomalies !== null && anomalies.length > 0) output.line(...anomalyLines(anomalies, count, output.palette.warn));
  else if (anomalies === null || count < COMPARED_MIN)
    for (const { question, answers } of detailsOf(stage, conclusion, verbs)) {
      const withValues = answers.filter(({ rows }) =>
        rows.some((row) => Object.values(row).some((value) => value !== null)),
      );
      const isRanked = stepOf(stage, 'rank') !== undefined;
      if (withValues.length > 0) output.line(...answerLines(question, withValues, output.palette.dim, isRanked));
    }
  return reportMissing(output, count, failed, silent);
}

/**
 * Runs a plan that is one call of a feature, and returns the exit code. `part` is given if the call belongs to a larger
 * plan that was confirmed as a whole.
 */
export async function callIntent(
  client: AgentClient,
  plan: Plan,
  intent: NonNullable<PlanReading['intent']>,
  mesh: Mesh,
  features: readonly Feature[],
  invocation: Invocation,
  context: VerbContext,
  part?: { readonly isLast: boolean },
): Promise<number> {
  const { output } = context;
  const call = stepOf(plan.steps, 'call');
  assert(call !== undefined, "an intent's plan is one call");
  const commandLine = intent.command === undefined ? undefined : `robonet ${intent.command.join(' ')}`;
  const deployment = commandLine === undefined && intent.change?.name === DEPLOYMENT ? intent.change : undefined;
  const lines = [
    `plan ${plan.id}: ${intent.isReadOnly ? 'reads only, changes nothing' : 'changes something'}`,
    `  ${commandLine ?? (deployment === undefined ? stepWords(call) : intent.phrase)}`,
  ].map(printable);
  if (invocation.flag('plan')) {
    output.document('sentence', {
      ...plan,
      outlook: {
        targets: [],
        questionCount: 0,
        tookMsMax: 0,
        turnCountMax: 0,
        risk: intent.isReadOnly ? 'none' : 'change',
      },
    });
    output.line(...lines);
    return EXIT.ok;
  }
  const run = async (): Promise<number> => {
    const deploy = deployment && (await planDeployment(client, plan, deployment, features, context));
    if (!intent.isReadOnly && part === undefined) {
      output.note(...lines.map(output.notePalette.dim));
      await confirmed(call.method.split('.').at(-1) ?? call.method, plan.id, invocation, context);
    }
    if (deploy !== undefined) return deploy();
    if (intent.command === undefined) return answerCall({ client, plan, call, intent, mesh, features, part }, context);
    return (await import('./do-command-line.ts')).runCommandLine(features, intent.command, invocation, context);
  };
  if (intent.isReadOnly) return run();
  const step = commandLine === undefined ? intent.phrase : `run ${commandLine}`;
  return runLocalChange({ plan: { steps: [step] }, run }, invocation, context);
}

/** Returns a function that runs and follows the change. It is planned now, so that the confirmation binds it. */
async function planDeployment(
  client: AgentClient,
  plan: Plan,
  { name, input }: AskedChange,
  features: readonly Feature[],
  context: VerbContext,
): Promise<() => Promise<ExitCode>> {
  const change = await findChange(features, name);
  const planned = await planChange(client, change, input, context.signal);
  return async () => {
    const outcome = await applyChange(change, input, planned, () => runnerOf(client, context));
    const answer = outcomeText(outcome);
    context.output.document('sentence', { ...plan, answer, rows: [] });
    context.output.line(printable(answer));
    return exitCodeOf(outcome);
  };
}

interface ConfirmedCall {
  readonly client: AgentClient;
  readonly plan: Plan;
  readonly call: Extract<Plan['steps'][number], { readonly kind: 'call' }>;
  readonly intent: NonNullable<PlanReading['intent']>;
  readonly mesh: Mesh;
  readonly features: readonly Feature[];
  readonly part: { readonly isLast: boolean } | undefined;
}

async function answerCall(
  { client, plan, call, intent, mesh, features, part }: ConfirmedCall,
  context: VerbContext,
): Promise<number> {
  const { output, signal } = context;
  const startedAt = systemClock.wall();
  const result = await callByName(bound(client, { signal, timeoutMs: 0 }), call, intent, () =>
    nameOfCaller(client, context),
  );
  if (!intent.isReadOnly) await approved(client, { request: requestIn(result), value: null }, context);
  const { text, rows = [] } = await answerFor(intent, result, mesh, bound(client, { signal }), features);
  output.document('sentence', { ...plan, answer: text, rows });
  const keys = [...new Set(rows.flatMap((row) => Object.keys(row)))];
  const table = renderTable(
    keys.map((key) => ({ heading: printable(key.toUpperCase()) })),
    rows.map((row) => keys.map((key) => printable(String(row[key] ?? '-')))),
    output.palette.dim,
  );
  output.line(printable(text), ...(rows.length === 0 ? [] : table));
  if (intent.isReadOnly && part === undefined)
    output.note(output.notePalette.dim(printable(`plan ${plan.id}: reads only, changes nothing (${intent.phrase})`)));
  if (intent.progress === undefined) return EXIT.ok;
  if (part === undefined) {
    output.note(
      output.notePalette.dim('this continues in the background and may still fail; `robonet status` reports that'),
    );
    return EXIT.ok;
  }
  output.note(
    output.notePalette.dim(
      `waiting until that is done; Ctrl-C ${part.isLast ? 'ends only the wait' : 'cancels the later steps'}`,
    ),
  );
  await awaitChange(
    intent,
    { input: call.input, output: result, startedAt, isLast: part.isLast },
    bound(client, { signal }),
    signal,
  );
  return EXIT.ok;
}
