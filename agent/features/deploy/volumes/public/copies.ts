/** Nodes that keep a volume by default, with its holder. */
const DEFAULT_COPIES = 3;

/** All replicated volumes of a service are in one snapshot, so the highest count applies. The holder's copy is included. */
export function copiesWanted(
  kinds: Readonly<Record<string, 'local' | 'replicated'>>,
  wanted: Readonly<Record<string, { readonly copies?: number | undefined }>>,
): number {
  const replicated = Object.keys(kinds).filter((name) => kinds[name] === 'replicated');
  return Math.max(1, ...replicated.map((name) => wanted[name]?.copies ?? DEFAULT_COPIES));
}
