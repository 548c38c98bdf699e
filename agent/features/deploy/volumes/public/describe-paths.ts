const NAMED_MAX = 3;
const LENGTH_MAX = 100;

/** Names the first few, and counts the others. `count` includes any that are not listed. */
export function describePaths(paths: readonly string[], count: number = paths.length): string {
  const named = paths.slice(0, NAMED_MAX).map((path) => JSON.stringify(path.slice(-LENGTH_MAX)));
  return named.join(', ') + (count > named.length ? ` and ${String(count - named.length)} more` : '');
}
