/** Asks the agent what a node's removal would lose. */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { mayBeOnlyCopy } from '#agent/platform/workloads/holdings.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { isFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { DataLoss } from '#core/errors/loss.ts';

/** The part of a call's input that accepts its losses. */
export interface Acceptance {
  readonly acceptLosses?: readonly string[];
}

export interface ListedLosses {
  readonly losses: readonly DataLoss[];
  readonly acceptance: Acceptance;
}

export type Departure = 'bar' | 'close' | 'forget' | 'leave';

/**
 * Returns the data that ending the node's membership with `method` would lose. Throws if the caller may not call that
 * method.
 */
export async function lossesOfDeparture(
  client: ApiCaller,
  method: Departure,
  { aid }: Pick<NodeView, 'aid'>,
  signal?: AbortSignal,
): Promise<ListedLosses> {
  const input = { leave: {}, bar: { node: aid, reason: 'preview' }, close: { node: aid }, forget: { node: aid } }[
    method
  ];
  const { losses } = await client.call('approvals.losses', { method, input }, signal && { signal });
  return { losses, acceptance: losses.length === 0 ? {} : { acceptLosses: losses.map(({ id }) => id) } };
}

const UNKNOWN: Holding = { kind: 'unknown', name: '', text: 'what it holds cannot be determined', blocks: true };

export type OnlyCopy = Pick<Holding, 'folder' | 'kind' | 'text'> & { readonly name?: string };

/**
 * Returns the data that may exist only on a node, with its kinds and folders, for a command that moves or erases it. A
 * failure is returned as one item of unknown data.
 */
export async function onlyCopiesOn(
  client: ApiCaller,
  { aid }: Pick<NodeView, 'aid'>,
  signal: AbortSignal | undefined,
): Promise<readonly OnlyCopy[]> {
  try {
    const { holdings } = await client.call('members.holdings', { node: aid }, signal && { signal });
    return holdings.filter(mayBeOnlyCopy);
  } catch (error) {
    if (!isFault(error) || signal?.aborted === true) throw error;
    return [{ ...UNKNOWN, text: `${UNKNOWN.text}: ${error.message}` }];
  }
}
