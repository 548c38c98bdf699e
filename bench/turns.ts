/** Returns the contestants in the order A B B A A B …, in which a drift of the machine's speed affects all alike. */
export function inTurns<Contestant>(contestants: readonly Contestant[], turns: number): readonly Contestant[] {
  return Array.from({ length: turns }, (_, turn) => (turn % 2 === 0 ? contestants : contestants.toReversed())).flat();
}
