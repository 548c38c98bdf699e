/** Finds the nodes that a set such as "the hottest node" selects now, for a call that takes their names. */
import { stepOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import { selectNodes } from '#agent/features/work/workflows/public/plans/select.ts';
import { planFault } from '#agent/features/work/workflows/public/plans/type-check.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Lexicon } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { applyEdits, type NodeSet, type Rejection } from './reading.ts';
import { conclude, queryOf } from './stage.ts';

/**
 * Returns the sentence with the node set replaced by the nodes' names. If it is unknown whether some node belongs to
 * the set, returns a rejection that offers that sentence as a choice.
 */
export async function withNodeNames(
  sentence: string,
  set: NodeSet,
  lexicon: Lexicon,
  api: ApiCaller,
): Promise<string | Rejection> {
  const unclear = (message: string, ...choices: readonly string[]): Rejection => ({
    kind: 'unclear',
    message,
    choices,
  });
  // The rules for the nodes of an action apply.
  const fault = planFault([...set.steps, { kind: 'act', action: 'reboot', words: [] }], lexicon.verbs);
  if (fault !== undefined) return unclear(fault);
  const { names, unknown } = await nodesOf(set, lexicon, api).catch((error: unknown) => {
    if (isFault(error, ERROR_CODE.noNodeMeetsRequirements)) return { names: [], unknown: [] };
    throw error;
  });
  const words = `"${sentence.slice(set.start, set.end)}"`;
  if (names.length > LIMITS.callsMax) return unclear(`${words} selects more than ${String(LIMITS.callsMax)} nodes.`);
  const named = names.length === 0 ? [] : [applyEdits(sentence, [{ ...set, text: listOf(names, LIMITS.callsMax) }])];
  if (unknown.length > 0) return unclear(`it is unknown whether ${words} includes ${listOf(unknown)}.`, ...named);
  return named[0] ?? unclear(`no node matches ${words}.`);
}

async function nodesOf(
  { steps }: NodeSet,
  lexicon: Lexicon,
  api: ApiCaller,
): Promise<Record<'names' | 'unknown', readonly string[]>> {
  const query = queryOf(steps);
  const { on, needs, except = [], without, anyOf } = query;
  const isMeasured = stepOf(steps, 'scatter') !== undefined;
  if (!isMeasured && needs.length === 0 && (without ?? anyOf) === undefined)
    return { names: (on.length === 0 ? lexicon.names : on).filter((name) => !except.includes(name)), unknown: [] };
  const status = await api.call('status', {});
  if (!isMeasured) return { names: selectNodes(status, query).map(({ name }) => name), unknown: [] };
  const { found, unknown, failed, silent } = await conclude(steps, { status, lexicon }, api);
  return {
    names: (found ?? []).map(({ name }) => name),
    unknown: [...unknown, ...failed, ...silent].map(({ name }) => name),
  };
}
