/** `robonet ask QUESTION`: shows the nodes' answers, grouped when equal, or only the anomalies. */
import type { AgentClient } from '#agent/api/client.ts';
import { select } from '#agent/platform/peers/selection.ts';
import { anomaliesOf } from './public/compare.ts';
import { QUESTION_LIMITS } from './public/limits.ts';
import type { Question } from './public/question.ts';
import { anomalyLines, answerLines } from './public/answer-lines.ts';
import type { Outcome } from './public/outcome.ts';
import { questionOf, QUESTIONS } from './public/registry.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { reportMissing } from '#agent/cli/gathered.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { didYouMean } from '#core/terminal/suggest.ts';
import { printable } from '#core/terminal/table.ts';

const SLACK_MS = QUESTION_LIMITS.slackMs;

export async function askNodes(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const { signal } = context;
  const name = invocation.argument(0) ?? '';
  const question = questionOf(name) ?? (await installedQuestion(name, clientFor(invocation), signal));
  if (invocation.flag('follow')) return followAnswers(question, invocation, context);
  const outcomes = await askAll(
    clientFor(invocation),
    name,
    { needs: invocation.texts('needs'), on: invocation.texts('on') },
    signal,
    deadlineOf(question, invocation),
  );
  return printOutcomes(question, outcomes, context, invocation.flag('anomalies') ? 'anomalies' : 'answers');
}

async function installedQuestion(name: string, client: AgentClient, signal: AbortSignal): Promise<Question> {
  const installed = await client.call('queries.installed', {}, { signal }).catch((error: unknown) => {
    if (isFault(error)) return []; // no agent, or one that predates plugins
    throw error;
  });
  const found = installed.find((question) => question.name === name);
  if (found !== undefined) return found;
  const names = [...QUESTIONS, ...installed].map((question) => question.name);
  throw new Fault(ERROR_CODE.invalidCommandLine, `unknown query '${name}'${didYouMean(name, names)}`, {
    next: `Choose from ${names.join(', ')}.`,
  });
}

function deadlineOf({ tookMsMax }: Question, invocation: Invocation): number {
  return invocation.number('timeout') ?? tookMsMax + SLACK_MS;
}

/** Queries the nodes in parallel and prints each answer as it arrives. Comparisons come at the end. */
async function followAnswers(question: Question, invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const needs = [
    ...invocation.texts('needs'),
    ...(questionOf(question.name) === undefined ? [`query=${question.name}`] : []),
  ];
  const nodes = select(await client.call('status', {}, { signal }), {
    needs: needs.join(','),
    on: invocation.texts('on'),
  });
  const asked = nodes
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map(async ({ aid }) => {
      const outcomes = await askAll(
        client,
        question.name,
        { needs: [], on: [aid] },
        signal,
        deadlineOf(question, invocation),
      );
      for (const answer of outcomes.filter((outcome) => outcome.kind === 'answered')) {
        output.document('node-answer', {
          question: question.name,
          aid,
          name: answer.name,
          rows: answer.rows,
          left: answer.left,
        });
        output.line(...answerLines(question, [answer], output.palette.dim));
      }
      return outcomes;
    });
  return printOutcomes(
    question,
    (await Promise.all(asked)).flat(),
    context,
    invocation.flag('anomalies') ? 'anomalies' : 'missing',
  );
}

/** Queries the selected nodes. The deadline defaults to the question's own. */
export async function askAll(
  client: AgentClient,
  question: string,
  { needs, on }: { readonly needs: readonly string[]; readonly on: readonly string[] },
  signal: AbortSignal,
  deadlineMs = (questionOf(question)?.tookMsMax ?? 0) + SLACK_MS,
): Promise<readonly Outcome[]> {
  return await client.call(
    'ask',
    { question, needs: needs.join(','), on, deadlineMs },
    { signal, timeoutMs: deadlineMs + 2 * SLACK_MS },
  );
}

/** Prints a table or a comparison. Failed and silent nodes are named and set the exit code. */
export function printOutcomes(
  question: Question,
  outcomes: readonly Outcome[],
  { output }: VerbContext,
  shown: 'answers' | 'anomalies' | 'missing',
): ExitCode {
  const answers = outcomes.filter((outcome) => outcome.kind === 'answered');
  const [failed, silent] = (['failed', 'silent'] as const).map((kind) =>
    outcomes.filter((outcome) => outcome.kind === kind),
  );
  const anomalies = anomaliesOf(question, answers);
  output.document('answers', {
    question: question.name,
    answers: answers.map(({ aid, name, rows, left }) => ({ aid, name, rows, left })),
    failed: (failed ?? []).map(missing),
    silent: (silent ?? []).map(missing),
    anomalies,
  });
  if (shown === 'anomalies') output.line(...anomalyLines(anomalies, answers.length, output.palette.warn));
  if (shown === 'answers' && answers.length > 0) output.line(...answerLines(question, answers, output.palette.dim));
  const cut = answers.filter(({ left }) => left > 0).map(({ name, left }) => `${name} (${String(left)})`);
  if (cut.length > 0)
    output.note(
      `some rows were omitted, because a response has a size limit (lower for untrusted nodes): ${printable(cut.join(', '))}`,
    );
  return reportMissing(output, answers.length, (failed ?? []).map(missing), (silent ?? []).map(missing));
}

/** Returns the id, name and reason of a node that did not answer. */
export function missing(outcome: Outcome): { readonly aid: string; readonly name: string; readonly why: string } {
  return { aid: outcome.aid, name: outcome.name, why: outcome.kind === 'answered' ? '' : outcome.why };
}
