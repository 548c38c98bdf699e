/** Runs a confirmed plan inside the agent. The call returns once the first change is requested; later steps follow when it is done. */
import { failureWords } from '#agent/features/cluster/approvals/public/command-words.ts';
import type { Conclusion } from '#agent/features/work/workflows/public/plans/conclusion.ts';
import { type Graph, stepOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import { executePlan } from '#agent/features/work/workflows/public/execute-plan.ts';
import { scheduledWorkflow } from '#agent/features/work/workflows/public/from-plan.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import type { ApiCaller, ApiContext } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { answerOf, rowsOf } from './answer.ts';
import { caveatsOf } from './caveat.ts';
import type { SentenceResult } from './contract.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { targetsOf } from './outlook.ts';
import { problemsFor } from './problems.ts';
import type { Mesh } from './planner.ts';
import { changesSomething, partsOfPlan, type PlanReading } from './reading.ts';
import { securityLeads } from './security-answer.ts';
import { actionTargets, answerFor, awaitChange, bound, callByName, conclude, queryOf, requestIn } from './stage.ts';
import { asSchedule, isStorable } from './wait.ts';
import { sentenceOf, summaryOf } from './wording.ts';

type Result = Omit<SentenceResult, 'id'>;

/** Reports the result of one step. `isLast` is true if the client's call returns with this result. */
type Report = (result: Result, isLast?: boolean) => void;

interface Run {
  readonly sentence: string;
  readonly reading: PlanReading;
  readonly mesh: Mesh;
  readonly platform: Platform;
  readonly context: ApiContext;
}

export async function runPlan(run: Run): Promise<Result> {
  const { sentence, reading, platform, context } = run;
  const { graph } = reading;
  const api = bound(platform.as(context.principal).api, { signal: context.signal });
  if ((stepOf(graph, 'schedule') ?? stepOf(graph, 'wait')) !== undefined) {
    const steps = asSchedule(graph, platform.clock.now().wall);
    if (isStorable(steps))
      return {
        answer: `Scheduled ${(await api.call('schedule-add', { sentence, steps })).when}.`,
        rows: [],
        request: null,
      };
    const { name } = await api.call('workflows.apply', { definition: scheduledWorkflow(sentence, steps) });
    return { answer: `Scheduled as the workflow ${name}.`, rows: [], request: null };
  }
  const results: Result[] = [];
  const requested = Promise.withResolvers<void>();
  let hasReturned = false;
  const finished = runParts(run, api, (result, isLast = result.request !== null) => {
    if (hasReturned) platform.log('info', `"${sentence}": ${result.answer}`);
    else results.push(result);
    hasReturned ||= isLast;
    if (hasReturned) requested.resolve();
  });
  await Promise.race([requested.promise, finished]);
  finished.catch((error: unknown) => {
    if (!platform.signal.aborted)
      platform.node.record({
        code: 'SENTENCE_STOPPED',
        severity: 'warning',
        text: `"${sentence}" stopped: ${messageOf(error)}`,
      });
  });
  return {
    answer: results.map(({ answer }) => answer).join(' '),
    rows: results.flatMap(({ rows }) => rows),
    request: results.at(-1)?.request ?? null,
  };
}

/**
 * Runs the parts of a plan in order. Only the first part uses the caller `first`, which is aborted when the client's
 * call ends; later parts outlast that call.
 */
async function runParts(run: Run, first: ApiCaller, report: Report): Promise<void> {
  const { platform, context } = run;
  const later = bound(platform.as(context.principal).api, { signal: platform.signal });
  const parts = partsOfPlan(run.reading);
  for (const [at, part] of parts.entries()) {
    const { graph, intent } = part;
    const call = stepOf(graph, 'call');
    if (call === undefined || intent === undefined) {
      if (!(await runStages({ ...run, reading: part }, report)) && changesSomething(part)) return;
      continue;
    }
    const api = at === 0 ? first : later;
    const next = parts[at + 1];
    const startedAt = platform.clock.now().wall;
    const output = await callByName(api, call, intent, () => context.principal.name);
    const { text, rows = [] } = await answerFor(intent, output, run.mesh, api, platform.features);
    const request = intent.isReadOnly ? null : requestIn(output);
    // A client signs only a request of the first change.
    const isOtherChange =
      next !== undefined && changesSomething(next) && stepOf(next.graph, 'call')?.method !== call.method;
    const isLast = next !== undefined && (request !== null || intent.progress !== undefined || isOtherChange);
    report({ answer: isLast ? `${text} The later steps follow when that is done.` : text, rows, request }, isLast);
    if (next === undefined) return;
    await approval(request, platform);
    await awaitChange(intent, { input: call.input, output, startedAt }, later, platform.signal);
  }
}

async function approval(request: string | null, platform: Platform): Promise<void> {
  const view = request === null ? undefined : await platform.approvals.settled(request);
  if (view !== undefined && view.phase !== 'done')
    throw new Fault(ERROR_CODE.approvedCommandFailed, failureWords(view));
}

/** Runs the stages of a plan on its nodes. Returns false if a stage matched no nodes. */
async function runStages({ sentence, reading, mesh, platform, context }: Run, report: Report): Promise<boolean> {
  const { api } = platform.as(context.principal);
  const { verbs } = mesh.lexicon;
  let conclusion: Conclusion;
  let hasNodes = true;
  await executePlan(reading.graph, {
    query: async (stage) => {
      const missing = noMatch(stage, mesh);
      if (missing !== undefined) {
        report({ answer: missing, rows: [], request: null });
        hasNodes = false;
        return null;
      }
      conclusion = await conclude(stage, mesh, api);
      const isQuestion = stepOf(stage, 'act') === undefined;
      if (isQuestion || conclusion.found?.length === 0) {
        const answer = answerOf(stage, conclusion, verbs, isQuestion ? await problemsFor(stage, api) : [], [
          ...caveatsOf(reading),
          ...securityLeads(sentence, conclusion),
        ]);
        report({
          answer: isQuestion ? answer : answer.replace(/\.$/, ', so nothing was done.'),
          rows: rowsOf(stage, conclusion, verbs),
          request: null,
        });
      }
      return (conclusion.found ?? targetsOf(stage, mesh.status)).map(({ name }) => name);
    },
    act: async (stage, act) => {
      const { needs, on, offline } = actionTargets(stage, mesh, conclusion);
      const { request, targets, left } = await api.call('act', {
        action: act.action,
        words: act.words,
        needs,
        on,
        reason: sentence.slice(0, LIMITS.reasonCharactersMax),
        dryRun: false,
      });
      const omitted = [
        ...offline.map((name) => ({ name, why: 'offline' })),
        ...left,
        ...conclusion.unknown,
        ...conclusion.silent,
        ...conclusion.failed,
      ];
      const what = summaryOf([queryOf(stage), act], [targets.map(({ name }) => name)], verbs).slice(0, -1);
      report({
        answer: `Requested: ${what.charAt(0).toLowerCase()}${what.slice(1)}${omitted.length === 0 ? '' : `; skipped: ${listOf(omitted.map(({ name }) => name))}`}.`,
        rows: [
          ...omitted.map(({ name, why }) => ({ node: name, note: why })),
          ...targets.map(({ name, text }) => ({ node: name, note: text })),
        ],
        request,
      });
      await approval(request, platform);
      return true;
    },
  });
  return hasNodes;
}

function noMatch(stage: Graph, { status }: Mesh): string | undefined {
  try {
    targetsOf(stage, status);
    return undefined;
  } catch (error) {
    if (!isFault(error, ERROR_CODE.noNodeMeetsRequirements)) throw error;
    const { needs } = queryOf(stage);
    return needs.length > 0 && queryOf(stage).on.length === 0
      ? `No node matches: none has ${listOf(needs)}.`
      : sentenceOf(error.message);
  }
}
