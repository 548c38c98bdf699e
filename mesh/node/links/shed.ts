/**
 * Chooses the connections to close when incomplete frames use too much memory: strangers first, then lobby links, then members by trust. Among equals, the
 * largest goes first.
 */

/** A connection with an incomplete frame. */
export interface Holder {
  readonly connection: number;
  readonly bytesHeld: number;
  readonly standing: 'stranger' | 'lobby' | 'member';
  /** A member's trust score, 0 to 10,000. */
  readonly score: number;
}

const ORDER: Readonly<Record<Holder['standing'], number>> = { stranger: 0, lobby: 1, member: 2 };

/** The connections to close to free at least `excess` bytes, least trusted first. */
export function chooseToShed(holders: readonly Holder[], excess: number): readonly number[] {
  const sorted = holders
    .filter(({ bytesHeld }) => bytesHeld > 0)
    .toSorted((a, b) => ORDER[a.standing] - ORDER[b.standing] || a.score - b.score || b.bytesHeld - a.bytesHeld);
  const chosen: number[] = [];
  let left = excess;
  for (const { connection, bytesHeld } of sorted) {
    if (left <= 0) break;
    chosen.push(connection);
    left -= bytesHeld;
  }
  return chosen;
}
