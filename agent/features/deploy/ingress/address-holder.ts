/** Which node holds a floating address. Pure. */
import { hash } from 'node:crypto';
import { type Backend, type Candidate, hasNodePortsOn, type Publication } from './public/publication.ts';

/** Returns the publications of each floating address. */
export function byAddress(publications: readonly Publication[]): ReadonlyMap<string, readonly Publication[]> {
  const groups = Map.groupBy(publications, ({ address }) => address ?? '');
  groups.delete('');
  return groups;
}

const countOn = (
  sharers: readonly Publication[],
  node: string | undefined,
  states: readonly Backend['state'][],
): number =>
  sharers.filter(({ backends }) => backends.some((each) => each.node === node && states.includes(each.state))).length;

/**
 * Whether `self` should hold the address of `sharers`. It goes to the candidate on which most of them are healthy.
 * Moving an address ends its connections, so a holder keeps it unless it drains or has fewer of them.
 */
export function wantsAddress(
  sharers: readonly Publication[],
  candidates: readonly Candidate[],
  self: string,
  isHeld: boolean,
): boolean {
  const healthyOn = (node: string | undefined): number => countOn(sharers, node, ['healthy']);
  const digestOf = ({ node }: Candidate): string => hash('sha256', (sharers[0]?.name ?? '') + node, 'hex');
  const [chosen] = candidates.toSorted(
    (a, b) =>
      healthyOn(b.node) - healthyOn(a.node) ||
      Number(a.isDraining) - Number(b.isDraining) ||
      (digestOf(a) < digestOf(b) ? -1 : 1),
  );
  const isGoodEnough = countOn(sharers, self, ['healthy', 'pending']) >= healthyOn(chosen?.node);
  const stays = isHeld && isGoodEnough && candidates.some(({ node, isDraining }) => node === self && !isDraining);
  return stays || chosen?.node === self;
}

/** Whether `node` has ports at the address of `sharers` that need no proxy, and no other node has a healthy replica. */
export const isServedOnlyBy = (sharers: readonly Publication[], node: string): boolean =>
  sharers.some((each) => hasNodePortsOn(each, node)) &&
  sharers.every(({ backends }) => backends.every((each) => each.node === node || each.state !== 'healthy'));
