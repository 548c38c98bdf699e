/** Runs a confirmed plan inside the agent. The call returns once the first change is requested; later steps follow when it is done. */
import { failureWords } from '#agent/features/approvals/command-words.ts';
import { type Graph, stagesOf, stepOf, stepsOf } from '#agent/features/plans/graph.ts';
import type { ApiContext } from '#agent/platform/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { answerOf, rowsOf } from './answer.ts';
import type { SentenceResult } from './contract.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { targetsOf } from './outlook.ts';
import type { Mesh } from './planner.ts';
import type { PlanReading } from './reading.ts';
import { actionTargets, bound, callByName, conclude, queryOf, requestIn } from './stage.ts';
import { asSchedule } from './wait.ts';
import { listOf, sentenceOf, summaryOf } from './wording.ts';

type Result = Omit<SentenceResult, 'id'>;

interface Run {
  readonly sentence: string;
  readonly reading: PlanReading;
  readonly mesh: Mesh;
  readonly platform: Platform;
  readonly context: ApiContext;
}

export async function runPlan(run: Run): Promise<Result> {
  const { sentence, reading, platform, context } = run;
  const { graph, intent } = reading;
  const api = bound(platform.api, { caller: context.caller, signal: context.signal });
  const call = stepOf(graph, 'call');
  if (call !== undefined && intent !== undefined) {
    const output = await callByName(api, call.method, call.input);
    const { text, rows = [] } = intent.answer(output);
    return { answer: text, rows, request: intent.isReadOnly ? null : requestIn(output) };
  }
  if ((stepOf(graph, 'schedule') ?? stepOf(graph, 'wait')) !== undefined) {
    const { when } = await api.call('schedule-add', { sentence, steps: asSchedule(graph, platform.clock.now().wall) });
    return { answer: `Scheduled ${when}.`, rows: [], request: null };
  }
  const steps = runStages(run);
  const results: Result[] = [];
  // Not `for await`: leaving that loop would end the generator.
  for (let next = await steps.next(); next.done !== true; next = await steps.next()) {
    results.push(next.value);
    if (next.value.request === null) continue;
    void finish(steps, run);
    break;
  }
  return { answer: results.map(({ answer }) => answer).join(' '), rows: results.flatMap(({ rows }) => rows), request: results.at(-1)?.request ?? null };
}

async function finish(steps: AsyncGenerator<Result>, { sentence, platform }: Run): Promise<void> {
  try {
    for await (const { answer } of steps) platform.log('info', `"${sentence}": ${answer}`);
  } catch (error) {
    if (!platform.signal.aborted) platform.node.record({ code: 'SENTENCE_STOPPED', severity: 'warning', text: `"${sentence}" stopped: ${messageOf(error)}` });
  }
}

async function* runStages({ sentence, reading, mesh, platform, context }: Run): AsyncGenerator<Result> {
  const api = bound(platform.api, { caller: context.caller });
  const { verbs } = mesh.lexicon;
  let pending: string | null = null;
  for (const stage of stagesOf(reading.graph)) {
    await succeeded(pending, platform);
    const acts = stepsOf(stage, 'act');
    const missing = noMatch(stage, mesh);
    if (missing !== undefined) {
      yield { answer: missing, rows: [], request: null };
      return;
    }
    const conclusion = await conclude(stage, mesh, api);
    if (acts.length === 0 || conclusion.found?.length === 0) {
      const answer = answerOf(stage, conclusion, verbs);
      yield { answer: acts.length === 0 ? answer : answer.replace(/\.$/, ', so nothing was done.'), rows: rowsOf(stage, conclusion, verbs), request: null };
      continue;
    }
    const { needs, on, offline } = actionTargets(stage, mesh, conclusion);
    for (const act of acts) {
      await succeeded(pending, platform);
      const { request, targets, left } = await api.call('act', {
        action: act.action,
        words: act.words,
        needs,
        on,
        reason: sentence.slice(0, LIMITS.reasonCharactersMax),
        dryRun: false,
      });
      const omitted = [...offline.map((name) => ({ name, why: 'offline' })), ...left, ...conclusion.unknown, ...conclusion.silent, ...conclusion.failed];
      const what = summaryOf([queryOf(stage), act], [targets.map(({ name }) => name)], verbs).slice(0, -1);
      pending = request;
      yield {
        answer: `Requested: ${what.charAt(0).toLowerCase()}${what.slice(1)}${omitted.length === 0 ? '' : `; left out: ${listOf(omitted.map(({ name }) => name))}`}.`,
        rows: [...omitted.map(({ name, why }) => ({ node: name, note: why })), ...targets.map(({ name, text }) => ({ node: name, note: text }))],
        request,
      };
    }
  }
}

async function succeeded(request: string | null, { approvals }: Platform): Promise<void> {
  const view = request === null ? undefined : await approvals.settled(request);
  if (view !== undefined && view.phase !== 'done') throw new Fault('RN-ACT-003', failureWords(view));
}

function noMatch(stage: Graph, { status }: Mesh): string | undefined {
  try {
    targetsOf(stage, status);
    return undefined;
  } catch (error) {
    if (!isFault(error, 'RN-TASK-001')) throw error;
    const { needs } = queryOf(stage);
    return needs.length > 0 && queryOf(stage).on.length === 0 ? `No node matches: none has ${listOf(needs)}.` : sentenceOf(error.message);
  }
}
