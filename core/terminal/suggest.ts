/** "Did you mean" suggestions: finds the known word that is closest to a mistyped word. */

const DISTANCE_MAX = 3;
const SIMILARITY_MIN = 0.4;

/** The shortest prefix that is completed to a candidate, as in `--token` for `--token-file`. */
const BEGINNING_CHARACTERS_MIN = 4;

/** The only candidate that starts with `word`, or else the one with the smallest edit distance; undefined if none is close. */
export function nearest(word: string, candidates: Iterable<string>): string | undefined {
  const all = [...candidates];
  const begun =
    word.length < BEGINNING_CHARACTERS_MIN
      ? []
      : all.filter((candidate) => candidate.toLowerCase().startsWith(word.toLowerCase()));
  return begun.length === 1 ? begun[0] : fewestSlips(word, all);
}

function fewestSlips(word: string, candidates: readonly string[]): string | undefined {
  let best: string | undefined;
  let bestDistance = DISTANCE_MAX + 1;
  for (const candidate of candidates) {
    const distance = editDistance(word.toLowerCase(), candidate.toLowerCase());
    const length = Math.max(word.length, candidate.length);
    if (distance < bestDistance && (length - distance) / length > SIMILARITY_MIN) {
      best = candidate;
      bestDistance = distance;
    }
  }
  return best;
}

/** Damerau–Levenshtein distance, optimal string alignment: insertions, deletions, replacements, swapped neighbours. */
export function editDistance(a: string, b: string): number {
  if (Math.abs(a.length - b.length) > DISTANCE_MAX) return Math.max(a.length, b.length);
  let beforePrevious: number[] = [];
  let previous = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (let row = 1; row <= a.length; row += 1) {
    const current = [row];
    for (let column = 1; column <= b.length; column += 1) {
      const same = a[row - 1] === b[column - 1];
      let cost = Math.min(
        (previous[column] ?? 0) + 1,
        (current[column - 1] ?? 0) + 1,
        (previous[column - 1] ?? 0) + (same ? 0 : 1),
      );
      if (row > 1 && column > 1 && a[row - 1] === b[column - 2] && a[row - 2] === b[column - 1])
        cost = Math.min(cost, (beforePrevious[column - 2] ?? 0) + 1);
      current.push(cost);
    }
    beforePrevious = previous;
    previous = current;
  }
  return previous[b.length] ?? 0;
}

/**
 * Returns " (did you mean …?)" to append to a message about an unknown word, or an empty string if no candidate is
 * close.
 */
export function didYouMean(...input: Parameters<typeof nearest>): string {
  const near = nearest(...input);
  return near === undefined ? '' : ` (did you mean ${near}?)`;
}
