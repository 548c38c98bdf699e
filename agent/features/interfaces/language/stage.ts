/** The part of running one stage that the command and the agent share: query the nodes, then decide which of them an action goes to. */
import { type Conclusion, concludeFrom } from '#agent/features/work/workflows/public/plans/conclusion.ts';
import { conditionsOf, type Graph, type QueryStep, stepOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import { selectNodes, selectorOf } from '#agent/features/work/workflows/public/plans/select.ts';
import type { Question } from '#agent/features/work/queries/public/question.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { ClientOptions } from '#agent/api/client.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { type Answer, ASKER, type Period } from '#agent/platform/contract/vocabulary.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { advise, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import { readFailures } from './failures.ts';
import type { Lexicon } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import type { PlanReading } from './reading.ts';

interface Mesh {
  readonly status: StatusAnswer;
  readonly lexicon: Lexicon;
}

const SLACK_MS = 3 * SECOND;

/** Returns an API caller that adds the `fixed` options to every call. */
export function bound(api: ApiCaller<ClientOptions>, fixed: ClientOptions): ApiCaller<ClientOptions> {
  return {
    call: (method, input, options) => api.call(method, input, { ...fixed, ...options }),
    stream: (method, input, options) => api.stream(method, input, { ...fixed, ...options }),
  };
}

type Intent = NonNullable<PlanReading['intent']>;

/**
 * Calls the method that a vocabulary names; the agent validates the input. An error for which the frame has its own
 * answer (`ifFault`) is returned instead of thrown.
 */
export async function callByName(
  api: ApiCaller<ClientOptions>,
  { method, input }: { readonly method: string; readonly input: unknown },
  intent: Intent,
  nameOfAsker: () => string | Promise<string>,
): Promise<unknown> {
  const namesAsker = typeof input === 'object' && input !== null && 'by' in input && input.by === ASKER;
  try {
    return await collect(api, method, namesAsker ? { ...input, by: await nameOfAsker() } : input, intent);
  } catch (error) {
    if (!isFault(error)) throw error;
    if (error.code === intent.frame?.ifFault?.code) return error;
    if (error.losses !== undefined && intent.frame?.acceptsLosses === true)
      return collect(api, method, { ...(input as object), acceptLosses: error.losses.map(({ id }) => id) }, intent);
    throw error;
  }
}

async function collect(
  api: ApiCaller<ClientOptions>,
  method: string,
  input: unknown,
  { isStream, isReadOnly }: Intent,
): Promise<unknown> {
  if (isStream !== true) return (api.call as (method: string, input: unknown) => Promise<unknown>)(method, input);
  const items: unknown[] = [];
  for await (const item of (api.stream as (method: string, input: unknown) => AsyncIterable<unknown>)(method, input))
    // A change runs to its end, and its last item is the result.
    if (!isReadOnly) items[0] = item;
    else if (items.push(item) > LIMITS.streamItemsMax) break;
  return items;
}

/** Resolves when the change that a call has begun is done, and throws if it fails. */
export async function awaitChange(
  { phrase, progress }: Intent,
  {
    input,
    output,
    startedAt,
    isLast = false,
  }: { readonly input: unknown; readonly output: unknown; readonly startedAt: number; readonly isLast?: boolean },
  api: ApiCaller,
  signal: AbortSignal,
): Promise<void> {
  const effect = isLast
    ? 'The earlier steps of the sentence are done.'
    : 'The later steps of the sentence did not run.';
  const stopped = (why: string): Fault =>
    new Fault(ERROR_CODE.approvedCommandFailed, `"${phrase}": ${why}`, {
      effect,
      next: advise`Run ${listing('status')}.`,
    });
  for (let waitedMs = 0; progress !== undefined; waitedMs += LIMITS.stepPollMs) {
    const state = await progress(output, input, { api, signal, startedAt });
    if (state === 'done') return;
    if (state !== 'running') throw stopped(state.failure);
    if (waitedMs > LIMITS.stepMsMax) throw stopped('it has not finished in time');
    await systemClock.sleep(LIMITS.stepPollMs, { signal });
  }
}

export async function answerFor(
  intent: Intent,
  output: unknown,
  { status, lexicon, now }: Mesh & { readonly now: number },
  api: ApiCaller,
  features: readonly Feature[],
): Promise<Answer> {
  const failures = (period: Period): Promise<readonly string[]> => readFailures(period, features, api);
  const answer = await intent.answer(output, { api, self: status.self.name, members: lexicon.names, now, failures });
  const isCut = intent.isStream === true && Array.isArray(output) && output.length > LIMITS.streamItemsMax;
  return isCut ? { ...answer, text: `Only the first part was read, so this is incomplete. ${answer.text}` } : answer;
}

/** The id of the high-risk request that a method has made, if any. */
export function requestIn(output: unknown): string | null {
  return typeof output === 'object' && output !== null && 'request' in output && typeof output.request === 'string'
    ? output.request
    : null;
}

export function queryOf(stage: Graph): QueryStep {
  return stepOf(stage, 'query') ?? { kind: 'query', needs: [], on: [] };
}

export async function conclude(
  stage: Graph,
  { status, lexicon }: Mesh,
  api: ApiCaller<ClientOptions>,
): Promise<Conclusion> {
  const selector = selectorOf(status, queryOf(stage));
  const answers = (stepOf(stage, 'scatter')?.questions ?? []).map(async (question) => {
    const declared = lexicon.question(question);
    const deadlineMs = (declared?.tookMsMax ?? 0) + SLACK_MS;
    const subject = subjectOf(stage, declared);
    const request = { question, ...selector, deadlineMs, ...(subject !== undefined && { subject }) };
    return [question, await api.call('ask', request, { timeoutMs: deadlineMs + 2 * SLACK_MS })] as const;
  });
  return concludeFrom(stage, new Map(await Promise.all(answers)), lexicon.verbs);
}

/**
 * Returns the one part of a query that the stage's conditions need, or undefined for the whole query. "Any updates?"
 * needs only one part of the security scan.
 */
function subjectOf(stage: Graph, question: Question | undefined): string | undefined {
  const conditions = conditionsOf(stage).filter((condition) => condition.question === question?.name);
  return question?.subjects?.find(
    (subject) => conditions.length > 0 && conditions.every(({ match = {} }) => Object.values(match).includes(subject)),
  );
}

/**
 * Returns the `needs` and `on` selectors for the stage's actions, and the `offline` nodes that were left out. Offline
 * nodes are left out as they are from "all nodes", unless the sentence names them.
 */
export function actionTargets(
  stage: Graph,
  { status }: Mesh,
  { found }: Conclusion,
): { readonly needs: string; readonly on: readonly string[]; readonly offline: readonly string[] } {
  if (found !== null) return { needs: '', on: found.map(({ aid }) => aid), offline: [] };
  const query = queryOf(stage);
  const selector = selectorOf(status, query);
  if (selector.on === query.on) return { ...selector, offline: [] };
  const isNamed = (name: string): boolean => [query, ...(query.anyOf ?? [])].some(({ on }) => on.includes(name));
  const offline = selectNodes(status, query).filter(
    ({ self, liveness, name }) => !self && liveness !== 'up' && !isNamed(name),
  );
  const on = selector.on.filter((aid) => !offline.some((node) => node.aid === aid));
  // An empty list would mean every node.
  return on.length === 0
    ? { ...selector, offline: [] }
    : { needs: selector.needs, on, offline: offline.map(({ name }) => name) };
}
