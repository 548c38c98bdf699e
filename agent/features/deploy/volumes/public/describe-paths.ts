const NAMED_MAX = 3;
const LENGTH_MAX = 100;

/** Formats the first few paths, and the number of the others. `count` includes any that are not in `paths`. */
export function describePaths(paths: readonly string[], count: number = paths.length): string {
  const named = paths.slice(0, NAMED_MAX).map((path) => JSON.stringify(path.slice(-LENGTH_MAX)));
  return named.join(', ') + (count > named.length ? ` and ${String(count - named.length)} more` : '');
}
