/** One run of a schedule: the steps that a person has seen, by the same ways as when he says the sentence himself. */
import type { ActAnswer, ActRequest } from '#agent/features/actions/order.ts';
import { failureWords } from '#agent/features/approvals/command-words.ts';
import type { AskRequest, Outcome } from '#agent/features/queries/questions.ts';
import { questionOf } from '#agent/features/queries/registry.ts';
import { concludeFrom } from '#agent/features/plans/conclusion.ts';
import type { Gathered } from '#agent/features/plans/findings.ts';
import { type Graph, stepOf } from '#agent/features/plans/graph.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Millis } from '#core/time/time.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import { absentWords, ended, judge } from './judge.ts';
import { SCHEDULE_LIMITS as LIMITS } from '#agent/features/plans/limits.ts';
import type { RunEnd } from './schedule.ts';

/** What a run uses of the agent. */
export interface Ways {
  ask(request: AskRequest): Promise<readonly Outcome[]>;
  /** Ask the mesh to approve it. */
  act(request: ActRequest): Promise<ActAnswer>;
  /** Where a request stands. */
  request(id: string): CommandView;
  /** Resolves after a while of the node's clock; rejects when the agent stops. */
  pause(span: Millis): Promise<void>;
}

/** What there was to be found out, by question. */
export async function gather(steps: Graph, ways: Pick<Ways, 'ask'>): Promise<Gathered> {
  const { needs = [], on = [] } = stepOf(steps, 'query') ?? {};
  const questions = stepOf(steps, 'scatter')?.questions ?? [];
  const meant = { needs: needs.join(','), on };
  return new Map(
    await Promise.all(
      questions.map(async (question) => {
        const deadlineMs = (questionOf(question)?.tookMsMax ?? 0) + LIMITS.slackMs;
        return [question, await ways.ask({ question, ...meant, deadlineMs })] as const;
      }),
    ),
  );
}

/** `onRequest` hears the number of what the mesh was asked for before anything is waited for: a restart goes on with it. */
export async function carryOut(
  { id, sentence, steps }: { readonly id: string; readonly sentence: string; readonly steps: Graph },
  ways: Ways,
  onRequest: (request: string) => void,
): Promise<{ readonly end: RunEnd; readonly gathered: Gathered }> {
  const gathered = await gather(steps, ways);
  const act = stepOf(steps, 'act');
  if (act === undefined) return { end: judge(steps, gathered), gathered };
  const { found, failed, silent } = concludeFrom(steps, gathered);
  const absent = [...failed, ...silent];
  if (found?.length === 0) {
    const words = `no node is as the sentence says: nothing was done${absent.length === 0 ? '' : `; no answer from ${absentWords(absent)}`}`;
    return { end: ended(absent.length > 0 && stepOf(steps, 'tell') !== undefined ? 'told' : 'well', words, absent), gathered };
  }
  const { needs = [], on = [] } = stepOf(steps, 'query') ?? {};
  const { request, left } = await ways.act({
    action: act.action,
    words: act.words,
    needs: found === null ? needs.join(',') : '',
    on: found === null ? on : found.map(({ aid }) => aid),
    reason: `schedule ${id.slice(0, 8)}: ${sentence}`.slice(0, LIMITS.reasonCharactersMax),
    dryRun: false,
  });
  if (request === null) throw new Fault('RN-AGENT-009', 'the mesh was asked, and there is no request');
  onRequest(request);
  return { end: await followOrder(steps, request, ways, [...absent, ...left]), gathered };
}

/** To its end, also of one that an earlier run of the agent has asked for. */
export async function followOrder(
  steps: Graph,
  request: string,
  ways: Ways,
  absent: readonly { readonly name: string; readonly why: string }[] = [],
): Promise<RunEnd> {
  const view = await settled(request, ways);
  const isTold = stepOf(steps, 'tell') !== undefined;
  if (view === undefined) return ended(isTold ? 'told' : 'failed', `what came of request ${request.slice(0, 8)} is not known: look with \`robonet audit\``);
  if (view.phase !== 'done') return ended(isTold ? 'told' : 'failed', failureWords(view), view.targets);
  const done = view.outcomes.map(({ name, why }) => `${name}: ${why === '' ? 'done' : why}`).join('; ');
  const more = absent.length === 0 ? '' : `; left out: ${absentWords(absent)}`;
  return ended(isTold && absent.length > 0 ? 'told' : 'well', `${done}${more}`, absent.length > 0 ? absent : view.targets);
}

/** `undefined` where it did not settle in time, or this node has never heard of it. */
async function settled(request: string, ways: Ways): Promise<CommandView | undefined> {
  for (let waited = 0; waited < LIMITS.orderMsMax; waited += LIMITS.pollMs) {
    try {
      const view = ways.request(request);
      if (view.phase !== 'open' && view.phase !== 'certified') return view;
    } catch (error) {
      // After a restart the log has to come first.
      if (!isFault(error) || waited > APPROVAL_LIMITS.validityMs) throw error;
    }
    await ways.pause(LIMITS.pollMs);
  }
  return undefined;
}
