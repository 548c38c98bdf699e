/**
 * Moves the standing approval of an app's unattended updates to the voter that runs them. The approval keeps its scope,
 * and all other voters become its witnesses, so each voter can approve the move without asking a person.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Write } from '#mesh/store/types.ts';
import type { Parts } from '../cluster/parts.ts';
import { DELEGATION_KEYS } from '../records/delegations.ts';

const FEATURE_PREFIX = 'services/';

/** Returns the writes that make `node` the delegate. Empty if nothing must change, or if `node` may not take over. */
export function writesToMove({ platform, permissions }: Parts, name: string, node: string): readonly Write<unknown>[] {
  // A leader writes the list of voters alone, and could otherwise choose its own witness.
  const approvers = platform.node.credentials.approvers();
  const active = permissions.delegations.activeOf(name);
  if (active === undefined || !approvers.includes(node)) return [];
  const hasLostWitness = active.witnesses.some((aid) => platform.node.credentials.removal(aid) !== undefined);
  if (active.node === node && !hasLostWitness) return [];
  const witnesses = approvers.filter((aid) => aid !== node);
  return permissions.delegations.assign(name, { ...active, node, witnesses: witnesses.sort() });
}

/** Whether these writes, whose keys begin with the feature's name, are exactly a move of one delegation to `node`. */
export function isMove(parts: Parts, writes: readonly Write<unknown>[], node: string): boolean {
  const [first] = writes;
  const [name = ''] =
    first?.kind === 'put' ? first.key.slice((FEATURE_PREFIX + DELEGATION_KEYS).length).split('/') : [];
  const expected = writesToMove(parts, name, node).map((write) =>
    write.kind === 'put' ? { ...write, key: FEATURE_PREFIX + write.key } : write,
  );
  return expected.length > 0 && isDeepStrictEqual(writes, expected);
}

/** Makes this node the delegate, if it is a voter. Throws if the voters have not approved that when `signal` aborts. */
export async function moveHere(parts: Parts, name: string, signal: AbortSignal): Promise<void> {
  const { store, members } = parts.platform;
  const writes = writesToMove(parts, name, members.self().aid);
  if (writes.length === 0) return;
  const pending = await store.requestApproval({ writes }, `run the unattended updates of ${name} on this node`, true);
  await pending.result(signal);
}
