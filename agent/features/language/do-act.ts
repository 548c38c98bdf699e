/** What a sentence orders: the nodes that it has chosen are shown, a person types the order again, and the mesh is asked. */
import type { AgentClient } from '#agent/api/client.ts';
import { confirmed } from '#agent/cli/confirm.ts';
import { reportMissing } from '#agent/cli/gathered.ts';
import { carryOut, preview, sayPlan, showPlan } from '#agent/features/actions/act-command.ts';
import { ERRANDS } from '#agent/features/actions/errands.ts';
import type { Found, Gathered } from '#agent/features/plans/findings.ts';
import { type Graph, stepOf } from '#agent/features/plans/graph.ts';
import { missing } from '#agent/features/queries/ask-command.ts';
import type { Party } from '#agent/features/tasks/task.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { named } from '#agent/features/plans/verbs.ts';

/** A sentence that was read, and what nodes have said to it. */
export interface OrderedPlan {
  readonly client: AgentClient;
  readonly sentence: string;
  readonly id: string;
  readonly steps: Graph;
  /** Whom its query finds. */
  readonly meant: readonly Party[];
  readonly gathered: Gathered;
  /** Null where nobody had to be asked. */
  readonly found: readonly Found[] | null;
}

export async function actBySentence(
  { client, sentence, id, steps, meant, gathered, found }: OrderedPlan,
  invocation: Invocation,
  context: VerbContext,
): Promise<ExitCode> {
  const [query, act] = [stepOf(steps, 'query'), stepOf(steps, 'act')];
  if (query === undefined || act === undefined) throw new Fault('RN-TASK-007', 'this plan orders nothing');
  const { output } = context;
  const absent = [...gathered.values()].flat().filter(({ kind }) => kind !== 'answered');
  // Nobody knows whether these are meant, too.
  const exit = reportMissing(output, 1, [], [...new Map(absent.map((outcome) => [outcome.aid, missing(outcome)])).values()]);
  if (found?.length === 0) {
    output.line('no node is as the sentence says: nothing is done.');
    output.document('sentence', { sentence, id, steps, nodes: [] });
    return exit;
  }
  const request = {
    action: act.action,
    words: act.words,
    needs: found === null ? query.needs.join(',') : '',
    on: found === null ? query.on : found.map(({ aid }) => aid),
    reason: sentence.slice(0, 160),
  };
  const errand = named(ERRANDS, act.action);
  if (errand !== undefined) {
    const { CARRIERS } = await import('#agent/features/language/do-errand.ts');
    const confirm = (): Promise<void> => confirmed(act.action, id, invocation, context);
    const ended = await CARRIERS[errand.name](
      { client, query, nodes: found ?? meant, words: act.words, reason: request.reason, dryRun: invocation.flag('dryRun'), confirm },
      context,
    );
    return ended === EXIT.ok ? exit : ended;
  }
  const plan = await preview(client, request, context);
  if (invocation.flag('dryRun')) return sayPlan(plan, context);
  showPlan(plan, context);
  await confirmed(act.action, id, invocation, context);
  const done = await carryOut(client, request, plan, context);
  return done === EXIT.ok ? exit : done;
}
