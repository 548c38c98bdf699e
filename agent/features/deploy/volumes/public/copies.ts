/** The default number of nodes that keep a volume, including its holder. */
const DEFAULT_COPIES = 3;

/**
 * Returns how many nodes should keep a service's volumes, including the holder. All replicated volumes of a service are
 * in one snapshot, so the highest count applies.
 */
export function copiesWanted(
  kinds: Readonly<Record<string, 'local' | 'replicated'>>,
  wanted: Readonly<Record<string, { readonly copies?: number | undefined }>>,
): number {
  const replicated = Object.keys(kinds).filter((name) => kinds[name] === 'replicated');
  return Math.max(1, ...replicated.map((name) => wanted[name]?.copies ?? DEFAULT_COPIES));
}
